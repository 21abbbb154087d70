//go:build !linux && !darwin && !windows

package redlock

import "time"

// suspended cannot distinguish a suspension from a wall clock that was set forward on these systems, and counts both. A
// lease may therefore seem to expire early, but never late.
func suspended() time.Duration {
	at := time.Now()
	return time.Duration(at.UnixNano()) - at.Sub(started)
}
