package disk

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
)

// BootID returns the ID of the kernel's current boot, or "" on systems other than Linux.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}

// Identity returns an ID of the directory at path that no copy of it has, on this machine or
// another. The ID lasts until a reboot. It is "" if it cannot be determined.
func Identity(path string) string {
	boot := BootID()
	info, err := os.Stat(path)
	if err != nil || boot == "" {
		return ""
	}
	file := deviceAndInode(info)
	if file == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(boot + " " + file))
	return fmt.Sprintf("%x", sum[:16])
}
