package redlock

// Translates connection errors into the codes of lib/wasm/host.h, from which the library composes its messages.

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"reflect"
	"strings"
	"time"
)

// enum rlk_tls_cause, and the flags that are added to it.
const (
	tlsFine        = 0
	tlsOther       = 1
	tlsNotSpoken   = 2
	tlsWrongName   = 4
	tlsUnknownCA   = 5
	tlsExpired     = 7
	tlsNotYetValid = 8
	tlsAlert       = 0x100
	tlsInHandshake = 0x200
	tlsAsked       = 0x400
)

// namesOf returns the hosts of a certificate, or its common name if it has none.
func namesOf(certificate *x509.Certificate) []string {
	names := append([]string(nil), certificate.DNSNames...)
	for _, address := range certificate.IPAddresses {
		names = append(names, address.String())
	}
	if len(names) == 0 {
		return []string{certificate.Subject.CommonName}
	}
	return names
}

// tlsCauseOf returns why TLS has failed. With tlsWrongName, it also returns the expected name and those of the certificate.
func tlsCauseOf(err error) (int32, []string) {
	var (
		name    x509.HostnameError
		invalid x509.CertificateInvalidError
		header  tls.RecordHeaderError
		remote  *net.OpError
	)
	switch {
	case errors.As(err, &x509.UnknownAuthorityError{}), errors.As(err, &x509.SystemRootsError{}):
		return tlsUnknownCA, nil
	case err == nil || errnoOf(err) != eio:
		return tlsFine, nil
	case errors.As(err, &name) && name.Certificate != nil:
		return tlsWrongName, append([]string{name.Host}, namesOf(name.Certificate)...)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		if invalid.Cert != nil && time.Now().Before(invalid.Cert.NotBefore) {
			return tlsNotYetValid, nil
		}
		return tlsExpired, nil
	case errors.As(err, &header) && header.Conn != nil: // Conn is set for the first record only.
		return tlsNotSpoken, nil
	case errors.As(err, &remote) && remote.Op == "remote error":
		if alert := reflect.ValueOf(remote.Err); alert.Kind() == reflect.Uint8 { // Its type is not exported.
			return tlsAlert + int32(alert.Uint()), nil
		}
	}
	return tlsOther, nil
}

func (e *engine) Xfault(number, why, size int32) int32 {
	s := e.sockets[number]
	if s.fault == nil {
		return 0
	}
	e.put(errorText(s.fault), why, size)
	return errnoOf(s.fault)
}

func (e *engine) XtlsFailure(number, at, size int32) int32 {
	s := e.sockets[number]
	cause, names := tlsCauseOf(s.fault)
	e.put(strings.Join(names, "\x00"), at, size)
	if !s.secured.Load() {
		cause |= tlsInHandshake
	}
	if s.asked.Load() {
		cause |= tlsAsked
	}
	return cause
}
