package redlock

// A DNS resolver for host names that the tests define.

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
)

var (
	known    sync.Map // Maps host names to lists of addresses.
	resolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		mine, theirs := net.Pipe()
		go answerNames(theirs)
		return mine, nil
	}}
)

// answerNames answers the DNS queries (RFC 1035) on one connection.
func answerNames(conn net.Conn) {
	defer conn.Close()
	for {
		var size [2]byte
		if _, err := io.ReadFull(conn, size[:]); err != nil {
			return
		}
		question := make([]byte, binary.BigEndian.Uint16(size[:]))
		if _, err := io.ReadFull(conn, question); err != nil {
			return
		}
		answer := answerTo(question)
		binary.BigEndian.PutUint16(size[:], uint16(len(answer)))
		if _, err := conn.Write(append(size[:], answer...)); err != nil {
			return
		}
	}
}

func answerTo(question []byte) []byte {
	const header, noSuchName, addressOf4 = 12, 3, 1
	labels, end := []string{}, header
	for question[end] != 0 {
		next := end + 1 + int(question[end])
		labels = append(labels, string(question[end+1:next]))
		end = next
	}
	kind := question[end+2]
	end += 5
	answer := append([]byte{question[0], question[1], 0x84, 0, 0, 1, 0, 0, 0, 0, 0, 0}, question[header:end]...)
	addresses, isKnown := known.Load(strings.Join(labels, "."))
	if !isKnown {
		answer[3] = noSuchName
		return answer
	}
	if kind == addressOf4 {
		for _, address := range addresses.([]string) {
			answer[7]++
			answer = append(answer, 0xc0, header, 0, kind, 0, 1, 0, 0, 0, 0, 0, 4)
			answer = append(answer, net.ParseIP(address).To4()...)
		}
	}
	return answer
}
