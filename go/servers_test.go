package redlock

// Servers of the tests, and what they are asked without the package.

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// server is one that tests can ask; and hurt, if they have started it.
type server struct {
	network, address string
	port             int
	folder, program  string
	process          *exec.Cmd
	life             *os.File // The server ends when this is closed, also by the end of the tests.
	over             chan struct{}
}

var lastPort int32

// newServer returns a new server with data in memory alone. In the lines of its configuration, PORT is its port. Clients need
// NoRestartGuard for it.
func newServer(t *testing.T, lines ...string) *server {
	t.Helper()
	program, err := exec.LookPath("redis-server")
	if err != nil {
		program, err = exec.LookPath("valkey-server")
	}
	if err != nil {
		t.Skip(err)
	}
	folder, err := os.MkdirTemp("", "rl-go-") // The path of a socket must be short: that of t.TempDir() is not.
	if err != nil {
		t.Fatal(err)
	}
	s := &server{network: "unix", address: filepath.Join(folder, "s"), folder: folder, program: program}
	t.Cleanup(func() { s.kill(); _ = os.RemoveAll(folder) })
	for free := false; !free; free = s.run(t) {
		s.port = int(atomic.AddInt32(&lastPort, 1))
		text := fmt.Sprintf("port %d\nbind 127.0.0.1\nunixsocket %s\nsave \"\"\ndir %s\nuser keeper on nopass ~* &* +@all\n%s\n",
			s.port, s.address, folder, strings.Join(lines, "\n"))
		text = strings.ReplaceAll(text, "PORT", strconv.Itoa(s.port))
		if err := os.WriteFile(filepath.Join(folder, "conf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// run returns false if another program has the port.
func (s *server) run(t *testing.T) bool {
	t.Helper()
	end, life, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer end.Close()
	s.process = exec.Command("sh", "-c", `exec 3<&0; { read -r _ <&3 || kill -KILL $$; } & exec "$0" "$1" 3<&-`,
		s.program, filepath.Join(s.folder, "conf"))
	s.process.Stdin = end
	if err := s.process.Start(); err != nil {
		t.Skip(err)
	}
	over := make(chan struct{})
	s.life, s.over = life, over
	go func() { _ = s.process.Wait(); close(over) }()
	for {
		select {
		case <-over:
			s.kill()
			return false
		case <-time.After(5 * time.Millisecond):
		}
		if _, err := s.say("PING"); err == nil {
			return true
		}
	}
}

// kill returns when its process is over.
func (s *server) kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		<-s.over
		_, _ = s.life.WriteString("over\n")
		_ = s.life.Close()
		s.process = nil
	}
}

// restart: it has forgotten everything.
func (s *server) restart(t *testing.T) {
	t.Helper()
	s.kill()
	until(t, "its port", func() bool { return s.run(t) })
}

func (s *server) signal(t *testing.T, name string) {
	t.Helper()
	if err := exec.Command("kill", "-"+name, strconv.Itoa(s.process.Process.Pid)).Run(); err != nil {
		t.Fatal(err)
	}
}

// freeze makes the server stop answering.
func (s *server) freeze(t *testing.T) { t.Helper(); s.signal(t, "STOP") }
func (s *server) thaw(t *testing.T)   { t.Helper(); s.signal(t, "CONT") }

func (s *server) url() string { return fmt.Sprint("redis://127.0.0.1:", s.port) }

func urlsOf(servers []*server) []string {
	urls := []string{}
	for _, each := range servers {
		urls = append(urls, each.url())
	}
	return urls
}

// cluster has the servers of REDLOCK_NODES, which tests must not hurt.
func cluster(t *testing.T) []*server {
	t.Helper()
	if os.Getenv("REDLOCK_NODES") == "" {
		t.Skip("REDLOCK_NODES is not set")
	}
	servers := []*server{}
	for _, url := range strings.Split(os.Getenv("REDLOCK_NODES"), ",") {
		_, address, _ := strings.Cut(url, "://")
		_, port, _ := net.SplitHostPort(address)
		number, _ := strconv.Atoi(port)
		servers = append(servers, &server{network: "tcp", address: address, port: number})
	}
	return servers
}

func urlsOfCluster(t *testing.T) []string {
	t.Helper()
	cluster(t)
	return strings.Split(os.Getenv("REDLOCK_NODES"), ",")
}

// ---- Questions ----

// say returns the answer, with its parts in lines.
func (s *server) say(words ...string) (string, error) {
	conn, err := net.Dial(s.network, s.address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	replies := bufio.NewReader(conn)
	if s.folder != "" {
		words = append([]string{"AUTH", "keeper", "any"}, words...)
		if _, err := exchange(conn, replies, words[:3]); err != nil {
			return "", err
		}
		words = words[3:]
	}
	return exchange(conn, replies, words)
}

func exchange(conn net.Conn, replies *bufio.Reader, words []string) (string, error) {
	text := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	if _, err := conn.Write([]byte(text)); err != nil {
		return "", err
	}
	return readReply(replies)
}

func readReply(replies *bufio.Reader) (string, error) {
	line, err := replies.ReadString('\n')
	if err != nil {
		return "", err
	}
	kind, rest := line[0], strings.TrimSpace(line[1:])
	size, _ := strconv.Atoi(rest)
	switch {
	case kind == '-':
		return "", errors.New(rest)
	case size < 0:
		return "", nil
	case kind == '$':
		text := make([]byte, size+2)
		_, err := io.ReadFull(replies, text)
		return string(text[:size]), err
	case kind != '*':
		return rest, nil
	}
	parts := make([]string, size)
	for i := range parts {
		if parts[i], err = readReply(replies); err != nil {
			return "", err
		}
	}
	return strings.Join(parts, "\n"), nil
}

func (s *server) ask(t *testing.T, words ...string) string {
	t.Helper()
	answer, err := s.say(words...)
	if err != nil {
		t.Fatal(words, err)
	}
	return answer
}

func askAll(t *testing.T, servers []*server, words ...string) {
	t.Helper()
	for _, each := range servers {
		each.ask(t, words...)
	}
}

// count says how many servers have the key.
func count(t *testing.T, servers []*server, key string) int {
	t.Helper()
	many := 0
	for _, each := range servers {
		if each.ask(t, "EXISTS", key) == "1" {
			many++
		}
	}
	return many
}
