package core

// core.go needs these two functions, which are built in only since Go 1.21.

func min[T int | uint64](a, b T) T {
	if a < b {
		return a
	}
	return b
}

func clear(bytes []byte) {
	for i := range bytes {
		bytes[i] = 0
	}
}
