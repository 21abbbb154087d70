package redlock

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// tlsFiles are those that the options name, or the settings of the machine.
type tlsFiles struct {
	ca, cert, key string
	max           int64 // Bytes in each.
	last          *tls.Config
}

// content returns the bytes of one file, up to the limit.
func (files *tlsFiles) content(path string) ([]byte, error) {
	file, err := openAtOnce(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	about, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if files.last != nil && !about.Mode().IsRegular() { // The engine renews leases by now, and must not wait for the writer of a pipe.
		return nil, fmt.Errorf("%s: not a regular file", path)
	}
	var text []byte
	if about.Size() <= files.max {
		text, err = io.ReadAll(io.LimitReader(file, files.max+1)) // Pipes and devices have no size.
	}
	switch {
	case about.Size() > files.max || int64(len(text)) > files.max:
		return nil, fmt.Errorf("%s: larger than %d MiB", path, files.max>>20)
	case err == nil && len(text) == 0 && about.Mode()&os.ModeNamedPipe != 0:
		return nil, fmt.Errorf("%s: a pipe without a writer", path)
	}
	return text, err
}

// read returns an error that names the file.
func (files *tlsFiles) read(given *tls.Config) error {
	config := given.Clone()
	if config == nil {
		config = &tls.Config{}
	}
	if files.ca != "" {
		text, err := files.content(files.ca)
		if err != nil {
			return fmt.Errorf("TLSCAFile: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return fmt.Errorf("TLSCAFile: %s: no PEM certificate in it", files.ca)
		}
	}
	if files.cert != "" {
		cert, err := files.content(files.cert)
		if err != nil {
			return fmt.Errorf("TLSCertFile: %w", err)
		}
		key, err := files.content(files.key)
		if err != nil {
			return fmt.Errorf("TLSKeyFile: %w", err)
		}
		pair, err := tls.X509KeyPair(cert, key)
		if err != nil {
			return fmt.Errorf("TLSCertFile, TLSKeyFile: %s, %s: %s", files.cert, files.key, wordsOf(err))
		}
		config.Certificates = []tls.Certificate{pair}
	}
	files.last = config
	return nil
}

// config is for a connection to a server of that name. Files may have been renewed; while they are being written, the last ones
// that could be used still count.
func (files *tlsFiles) config(given *tls.Config, name string) *tls.Config {
	_ = files.read(given)
	config := files.last.Clone()
	if config.ServerName == "" {
		host, _, _ := strings.Cut(name, "%") // The zone of an address.
		config.ServerName = strings.TrimSuffix(host, ".")
	}
	return config
}

// Parts of what TLS says, and what it means.
var tlsFaults = []struct{ part, words string }{
	{"certificate required", "the server asks for a client certificate: see Options.TLS"},
	{"handshake failure", "the server asks for a client certificate: see Options.TLS"},
	{"bad certificate", "the server does not accept the client certificate: see Options.TLS"},
	{"unknown certificate authority", "the server does not accept the client certificate: see Options.TLS"},
	{"does not look like a TLS handshake", "no TLS on that port"},
}

// faultWords says why the connection has ended.
func (s *socket) faultWords() string {
	words := wordsOf(s.fault)
	if s.tls == nil || s.fault == io.EOF {
		return words
	}
	var unknown x509.UnknownAuthorityError
	if errors.As(s.fault, &unknown) {
		return words + ": see Options.TLS"
	}
	for _, fault := range tlsFaults {
		if strings.Contains(words, fault.part) {
			return fault.words
		}
	}
	return words
}
