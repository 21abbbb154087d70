package redlock

// Devices and pipes in place of certificate files.

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func namedPipe(t *testing.T) string {
	t.Helper()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	return pipe
}

func TestEndlessFilesAndPipesWithoutAWriterAreRefused(t *testing.T) {
	refusesTLSFile(t, "/dev/zero", "larger than 16 MiB")
	refusesTLSFile(t, namedPipe(t), "a pipe without a writer")
}

func TestACertificateMayComeFromAPipe(t *testing.T) { // As with <(command) in a shell.
	t.Parallel()
	only, text := newTLSServer(t, "server", "no"), textOf(t, fileOf(t, "ca.crt"))
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	go func() {
		_, _ = writer.Write(text)
		_ = writer.Close()
	}()
	reconnects(t, only, secure(t, only, "rediss://localhost", Options{TLSCAFile: fmt.Sprint("/dev/fd/", reader.Fd())}))
}

func TestARunningClientDoesNotWaitForAPipe(t *testing.T) {
	t.Parallel()
	only, file := newTLSServer(t, "server", "no"), filepath.Join(t.TempDir(), "ca.crt")
	replace(t, file, textOf(t, fileOf(t, "ca.crt")))
	client := secure(t, only, "rediss://localhost", Options{TLSCAFile: file})
	if err := os.Rename(namedPipe(t), file); err != nil {
		t.Fatal(err)
	}
	reconnects(t, only, client)
	silent, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	reconnects(t, only, client)
}
