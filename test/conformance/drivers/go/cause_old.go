//go:build !go1.20

package main

import (
	"context"

	"redlock"
)

// Before Go 1.20, a context does not tell why it has ended.
func cause(context.Context) error { return redlock.ErrAtRisk }
