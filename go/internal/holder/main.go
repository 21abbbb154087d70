// Holder holds the lock "job" until its standard input is closed. Tests build it to check that the package works in
// another module, and on a system without a C compiler.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"redlock"
)

func hold() error {
	servers, err := redlock.Open(nil, nil)
	if err != nil {
		return err
	}
	defer servers.Close()
	lock, err := servers.Lock(context.Background(), "job", &redlock.Options{TTL: 5 * time.Second, Renew: true})
	if err != nil {
		return err
	}
	fmt.Println("held")
	_, _ = io.Copy(io.Discard, os.Stdin)
	if lock.Held() {
		fmt.Println("still held")
	}
	return lock.Unlock()
}

func main() {
	if err := hold(); err != nil {
		log.Fatal(err)
	}
}
