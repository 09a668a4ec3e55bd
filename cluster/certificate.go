package cluster

import (
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"time"
)

// checkCertificates detects certificates that peers would reject, which the
// handshake would report only as "bad certificate".
func (v *validationErrors) checkCertificates(c *Config) {
	t := c.TLS
	v.addIf(len(t.Certificates) == 0 && t.GetCertificate == nil, "TLS requires a certificate")
	v.addIf(len(t.Certificates) == 0 && t.GetCertificate != nil && t.GetClientCertificate == nil,
		"TLS with GetCertificate also requires GetClientCertificate")

	now := time.Now()
	if t.Time != nil {
		now = t.Time()
	}
	for i := range t.Certificates {
		cert := &t.Certificates[i]
		leaf, err := parseLeaf(cert)
		if err != nil {
			v.addIf(true, "parse certificate %d: %v", i+1, err)
			continue
		}
		name := cmp.Or(leaf.Subject.CommonName, "serial "+leaf.SerialNumber.String())
		v.addIf(!matchesKey(leaf, cert.PrivateKey), "certificate %q does not match its private key", name)
		v.addIf(now.After(leaf.NotAfter), "certificate %q expired at %v", name, leaf.NotAfter)
		v.addIf(now.Before(leaf.NotBefore), "certificate %q is not valid before %v", name, leaf.NotBefore)

		v.addIf(t.GetClientCertificate == nil && !allowsUsage(leaf, x509.ExtKeyUsageClientAuth),
			"certificate %q lacks client authentication: nodes dial each other, so it needs both extended key usages, serverAuth and clientAuth", name)

		if t.InsecureSkipVerify || t.GetCertificate != nil || t.GetConfigForClient != nil {
			continue // peers use custom verification or get another certificate
		}
		v.addIf(!allowsUsage(leaf, x509.ExtKeyUsageServerAuth), "certificate %q lacks server authentication", name)

		host, _, err := net.SplitHostPort(cmp.Or(c.Advertise, c.Bind))
		host = cmp.Or(t.ServerName, host)
		v.addIf(err == nil && !isUnspecified(host) && leaf.VerifyHostname(host) != nil,
			"certificate %q is not valid for %s, the name that peers verify; it covers %v", name, host, certificateHosts(leaf))
	}
}

func parseLeaf(cert *tls.Certificate) (*x509.Certificate, error) {
	switch {
	case cert.Leaf != nil:
		return cert.Leaf, nil
	case len(cert.Certificate) == 0:
		return nil, errors.New("empty certificate chain")
	}
	return x509.ParseCertificate(cert.Certificate[0])
}

func matchesKey(leaf *x509.Certificate, private crypto.PrivateKey) bool {
	signer, ok := private.(crypto.Signer)
	if !ok {
		return false // TLS requires a signer
	}
	public, ok := signer.Public().(interface{ Equal(x crypto.PublicKey) bool })
	return !ok || public.Equal(leaf.PublicKey)
}

func allowsUsage(leaf *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) == 0 ||
		slices.Contains(leaf.ExtKeyUsage, usage) || slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny)
}

func certificateHosts(leaf *x509.Certificate) []string {
	hosts := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}
