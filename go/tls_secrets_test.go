package redlock

import (
	"errors"
	"strings"
	"testing"
)

func TestPEMTextInPlaceOfAPathIsNotQuoted(t *testing.T) {
	t.Parallel()
	const key = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n"
	_, err := Open([]string{"rediss://127.0.0.1:1"}, &Options{TLSCertFile: key, TLSKeyFile: key})
	if !errors.Is(err, ErrInvalid) || strings.Contains(err.Error(), "c2VjcmV0") {
		t.Error(err)
	}
}
