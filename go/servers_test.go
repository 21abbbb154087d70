package redlock

// Redis servers for the tests, and a minimal client that inspects them without using the package.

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
	"testing"
	"time"
)

// server is a Redis process that keeps its data in memory.
type server struct {
	port                    int
	reservation             net.PacketConn // See reservePort.
	folder, socket, program string
	process                 *exec.Cmd
	lifeline                *os.File // Closing this pipe kills the server, so it cannot outlive the tests.
	exited                  chan struct{}
}

// sharedServers are the three servers of REDLOCK_NODES, followed by that of PLAIN_NODE.
var sharedServers []*server

// startSharedServers sets REDLOCK_NODES to servers that vote at once, and PLAIN_NODE to one that is subject to
// the restart guard.
func startSharedServers() error {
	for len(sharedServers) < 4 {
		s, err := startServer()
		if err != nil {
			return err
		}
		sharedServers = append(sharedServers, s)
	}
	for _, each := range sharedServers[:3] {
		if err := each.voteAtOnce(); err != nil {
			return err
		}
	}
	os.Setenv("REDLOCK_NODES", strings.Join(urlsOf(sharedServers[:3]), ","))
	os.Setenv("PLAIN_NODE", "unix://"+sharedServers[3].socket)
	return nil
}

// newServer starts a server for one test. In the extra configuration lines, PORT stands for its port. Clients need
// NoRestartGuard for it.
func newServer(t *testing.T, lines ...string) *server {
	t.Helper()
	s, err := startServer(lines...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.remove)
	return s
}

// startServer tries several ports, because a program that is not a test may be listening on a reserved one.
func startServer(lines ...string) (s *server, err error) {
	for tries := 0; s == nil && tries < 10; tries++ {
		s, err = tryServer(lines)
	}
	return s, err
}

func tryServer(lines []string) (*server, error) {
	program, err := exec.LookPath("redis-server")
	if err != nil {
		program, err = exec.LookPath("valkey-server")
	}
	if err != nil {
		return nil, err
	}
	s := &server{program: program}
	if s.port, s.reservation, err = reservePort(); err != nil {
		return nil, err
	}
	// The path of t.TempDir() is too long for a Unix socket.
	if s.folder, err = os.MkdirTemp("", "rl-go-"); err != nil {
		return nil, err
	}
	s.socket = filepath.Join(s.folder, "s")
	text := fmt.Sprintf("port %d\nbind 127.0.0.1\nunixsocket %s\nsave \"\"\ndir %s\nuser keeper on nopass ~* &* +@all\n%s\n",
		s.port, s.socket, s.folder, strings.ReplaceAll(strings.Join(lines, "\n"), "PORT", strconv.Itoa(s.port)))
	if err = os.WriteFile(filepath.Join(s.folder, "conf"), []byte(text), 0o600); err == nil {
		err = s.run()
	}
	if err != nil {
		s.remove()
		return nil, err
	}
	return s, nil
}

// reservePort picks a port between those of test/support/free_ports.py and those of outgoing connections.
// It binds that port for UDP, so that no other test takes it while its server is down.
func reservePort() (int, net.PacketConn, error) {
	const first, count = 30100, 2600
	start := time.Now().Nanosecond() / 1000
	for i := 0; i < count; i++ {
		port := first + (start+i)%count
		if reservation, err := net.ListenPacket("udp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			return port, reservation, nil
		}
	}
	return 0, nil, errors.New("no free port")
}

// run starts the process, and returns when it answers.
func (s *server) run() error {
	input, lifeline, err := os.Pipe()
	if err != nil {
		return err
	}
	defer input.Close()
	process := exec.Command("sh", "-c", `exec 3<&0; { read -r _ <&3 || kill -KILL $$; } & exec "$0" "$1" 3<&-`,
		s.program, filepath.Join(s.folder, "conf"))
	process.Stdin = input
	if err := process.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	s.process, s.lifeline, s.exited = process, lifeline, exited
	go func() { _ = process.Wait(); close(exited) }()
	for {
		select {
		case <-exited:
			s.kill()
			return fmt.Errorf("%s did not start on port %d", s.program, s.port)
		case <-time.After(5 * time.Millisecond):
		}
		if _, err := s.command("PING"); err == nil {
			return nil
		}
	}
}

// voteAtOnce makes the server look as if it had been running for longer than any lease.
func (s *server) voteAtOnce() error {
	info, err := s.command("INFO", "server")
	if err == nil {
		_, rest, _ := strings.Cut(info, "run_id:")
		_, err = s.command("SET", "redlock:incarnation", strings.Fields(rest)[0]+":1:0")
	}
	return err
}

// kill returns when the process has exited.
func (s *server) kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		<-s.exited
		_, _ = s.lifeline.WriteString("exited\n")
		_ = s.lifeline.Close()
		s.process = nil
	}
}

// remove kills the server, and frees its directory and its port.
func (s *server) remove() {
	s.kill()
	_ = os.RemoveAll(s.folder)
	_ = s.reservation.Close()
}

// restart brings the server back on the same port, without its data.
func (s *server) restart(t *testing.T) {
	t.Helper()
	s.kill()
	until(t, "the restart", func() bool { return s.run() == nil })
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

func (s *server) address() string { return fmt.Sprint("127.0.0.1:", s.port) }
func (s *server) url() string     { return "redis://" + s.address() }

func urlsOf(servers []*server) []string {
	urls := []string{}
	for _, each := range servers {
		urls = append(urls, each.url())
	}
	return urls
}

// cluster returns the servers of REDLOCK_NODES. Tests share them, and must not stop them.
func cluster(t *testing.T) []*server {
	t.Helper()
	return sharedServers[:3:3]
}

func urlsOfCluster(t *testing.T) []string {
	t.Helper()
	return urlsOf(cluster(t))
}

// ---- Commands ----

// command sends a command and returns the reply, with one line for each element of an array.
func (s *server) command(args ...string) (string, error) {
	conn, err := net.Dial("unix", s.socket)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	replies := bufio.NewReader(conn)
	if _, err := exchange(conn, replies, []string{"AUTH", "keeper", "any"}); err != nil {
		return "", err
	}
	return exchange(conn, replies, args)
}

func exchange(conn net.Conn, replies *bufio.Reader, args []string) (string, error) {
	text := fmt.Sprintf("*%d\r\n", len(args))
	for _, arg := range args {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(arg), arg)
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

func (s *server) ask(t *testing.T, args ...string) string {
	t.Helper()
	answer, err := s.command(args...)
	if err != nil {
		t.Fatal(args, err)
	}
	return answer
}

func askAll(t *testing.T, servers []*server, args ...string) {
	t.Helper()
	for _, each := range servers {
		each.ask(t, args...)
	}
}

// count returns how many servers have the key.
func count(t *testing.T, servers []*server, key string) int {
	t.Helper()
	total := 0
	for _, each := range servers {
		if each.ask(t, "EXISTS", key) == "1" {
			total++
		}
	}
	return total
}
