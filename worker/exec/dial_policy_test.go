package exec

import (
	"net/netip"
	"testing"
)

func TestDialControl_FiltersAddresses(t *testing.T) {
	judge := dialControl([]netip.Prefix{netip.MustParsePrefix("100.64.0.0/10")})
	for address, allowed := range map[string]bool{
		"93.184.215.14:443":           true,
		"10.1.2.3:8080":               true,
		"172.16.0.1:80":               true,
		"192.168.1.1:80":              true,
		"[2606:4700::1111]:443":       true,
		"[fd12::1]:443":               true,
		"100.64.0.1:80":               true,  // explicitly allowed
		"100.100.100.200:80":          false, // metadata address inside the allowed range
		"127.0.0.1:80":                false,
		"127.8.8.8:80":                false,
		"0.0.0.0:80":                  false,
		"169.254.169.254:80":          false,
		"168.63.129.16:80":            false,
		"224.0.0.1:80":                false,
		"[::1]:80":                    false,
		"[::]:80":                     false,
		"[::ffff:127.0.0.1]:80":       false,
		"[::ffff:169.254.169.254]:80": false,
		"[64:ff9b::a9fe:a9fe]:80":     false,
		"[2002:7f00:1::]:80":          false,
		"[fe80::1%eth0]:80":           false,
		"[fd00:ec2::254]:80":          false,
		"[fd20:ce::254]:80":           false,
	} {
		if err := judge("tcp", address, nil); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestDialControl_MetadataRequiresSpecificPrefix(t *testing.T) {
	for _, c := range []struct {
		allow, address string
		want           bool
	}{
		{"100.100.100.200/32", "100.100.100.200:80", true},
		{"fd00:ec2::254/128", "[fd00:ec2::254]:80", true},
		{"169.254.0.0/16", "169.254.169.254:80", true},
		{"100.64.0.0/10", "[::ffff:100.100.100.200]:80", false},
		{"0.0.0.0/0", "169.254.169.254:80", false},
		{"0.0.0.0/0", "168.63.129.16:80", false},
		{"fc00::/7", "[fd00:ec2::254]:80", false},
	} {
		check := dialControl([]netip.Prefix{netip.MustParsePrefix(c.allow)})
		if err := check("tcp", c.address, nil); (err == nil) != c.want {
			t.Errorf("%s with Allow %s: got %v, want allowed = %t", c.address, c.allow, err, c.want)
		}
	}
}
