package redlock

import "time"

// suspended returns 0, because the monotonic clock of Windows already includes suspensions.
func suspended() time.Duration { return 0 }
