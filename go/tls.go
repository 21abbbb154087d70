package redlock

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"regexp"
	"strings"
)

// tlsFiles contains the TLS files that the options or the settings file name.
type tlsFiles struct {
	ca, cert, key pemFile
	max           int64 // The maximum size of each file, in bytes.
	parsed        bool  // The current contents have been parsed, perhaps without success.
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

var encryptedPEM = regexp.MustCompile(`(?m)^(-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)`)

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
		if err != nil && encryptedPEM.Match(files.key.text) {
			return fmt.Errorf("TLSKeyFile: %s: encrypted with a passphrase, which is not supported", files.key.path)
		}
		if err != nil {
			return fmt.Errorf("TLSCertFile, TLSKeyFile: %s, %s: %s", files.cert.path, files.key.path, errorText(err))
		}
		files.own = []tls.Certificate{pair}
	}
	files.authorities = authorities
	return nil
}

// config returns the configuration for a connection to the host name. For otherHosts, see host_tls_allow() in
// lib/wasm/host.h.
func (files *tlsFiles) config(given *tls.Config, name string, otherHosts []string) *tls.Config {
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
		host, _, _ := strings.Cut(name, "%") // Remove the zone of an IPv6 address.
		config.ServerName = strings.TrimSuffix(host, ".")
		hasOwnCheck := config.InsecureSkipVerify || config.VerifyPeerCertificate != nil || config.VerifyConnection != nil
		if len(otherHosts) > 0 && !hasOwnCheck {
			alsoAccept(config, otherHosts)
		}
	}
	return config
}

// alsoAccept replaces the verification of package tls, which takes only one host, with the same for several.
func alsoAccept(config *tls.Config, otherHosts []string) {
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		leaf := state.PeerCertificates[0] // On the client side, the list is never empty.
		options := x509.VerifyOptions{DNSName: config.ServerName, Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
		if config.Time != nil {
			options.CurrentTime = config.Time()
		}
		for _, issuer := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(issuer)
		}
		for _, host := range otherHosts {
			if leaf.VerifyHostname(options.DNSName) != nil && leaf.VerifyHostname(host) == nil {
				options.DNSName = host
			}
		}
		_, err := leaf.Verify(options)
		return err
	}
}
