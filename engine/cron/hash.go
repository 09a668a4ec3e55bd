package cron

// hashValue picks the value in [0, n) that H stands for in a cron field, by hashing
// the key and the field's name (64-bit FNV-1a, then the MurmurHash3 finalizer to
// mix the low bits). It must never change: it is part of dialect version 1.
func hashValue(key string, f Field, n int) int {
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset)
	for _, s := range [...]string{key, "\x00", f.String()} {
		for i := range len(s) {
			h = (h ^ uint64(s[i])) * prime
		}
	}
	h ^= h >> 33
	h *= 0xff51afd7ed558ccd
	h ^= h >> 33
	h *= 0xc4ceb9fe1a85ec53
	h ^= h >> 33
	return int(h % uint64(n))
}
