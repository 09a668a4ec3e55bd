package cron

// hashValue derives the value of H, in [0, n), from the hash key and cron field. It
// is part of dialect version 1 and must never change. It uses 64-bit FNV-1a,
// followed by the MurmurHash3 finalizer to mix the low bits.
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
