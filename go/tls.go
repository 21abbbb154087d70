package redlock

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"strings"
)

// tlsFiles are those that the options name, or the settings of the machine.
type tlsFiles struct {
	ca, cert, key pemFile
	max           int64 // Bytes in each.
	parsed        bool  // The present texts have been parsed, perhaps without success.
	authorities   *x509.CertPool
	own           []tls.Certificate
}

// load parses the files if they are new or have changed, and reports whether it did. An error names the file, and leaves
// the previous certificates in use.
func (files *tlsFiles) load() (bool, error) {
	for _, file := range []*pemFile{&files.ca, &files.cert, &files.key} {
		changed, err := file.refresh(files.max)
		if err != nil {
			return false, err
		}
		files.parsed = files.parsed && !changed
	}
	if files.parsed {
		return false, nil
	}
	files.parsed = true
	return true, files.parse()
}

func (files *tlsFiles) parse() error {
	var authorities *x509.CertPool
	if files.ca.path != "" {
		authorities = x509.NewCertPool()
		if !authorities.AppendCertsFromPEM(files.ca.text) {
			return fmt.Errorf("TLSCAFile: %s: no PEM certificate in it", files.ca.path)
		}
	}
	if files.cert.path != "" {
		pair, err := tls.X509KeyPair(files.cert.text, files.key.text)
		if err != nil {
			return fmt.Errorf("TLSCertFile, TLSKeyFile: %s, %s: %s", files.cert.path, files.key.path, wordsOf(err))
		}
		files.own = []tls.Certificate{pair}
	}
	files.authorities = authorities
	return nil
}

// config is for a connection to a server of that name.
func (files *tlsFiles) config(given *tls.Config, name string) *tls.Config {
	config := given.Clone()
	if config == nil {
		config = &tls.Config{}
	}
	if files.authorities != nil {
		config.RootCAs = files.authorities
	}
	if files.own != nil {
		config.Certificates = files.own
	}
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
