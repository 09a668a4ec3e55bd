package node

import (
	"cmp"
	"context"
	"net"
	"time"

	"github.com/escapement-go/scheduler/internal/certs"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/telemetry"
)

// ReportCertificate includes a listener's certificate in Health and the metrics, in
// place of any earlier one. status must not block.
func (n *Node) ReportCertificate(listener string, status func() certs.Status) {
	n.certificates.Store(listener, status)
}

// watchClusterCertificate reports the certificate for peers, which a callback may renew.
func (n *Node) watchClusterCertificate(ctx context.Context) {
	cfg := n.cfg.Cluster
	host, _, _ := net.SplitHostPort(cmp.Or(cfg.Advertise, cfg.Bind)) // a name is optional
	for {
		if leaf := certs.Presented(ctx, cfg.TLS, cmp.Or(cfg.TLS.ServerName, host)); leaf != nil {
			n.ReportCertificate("cluster", func() certs.Status { return certs.Status{Leaf: leaf} })
		}
		if !clock.Sleep(ctx, 10*time.Second) {
			return
		}
	}
}

func (n *Node) certificateProblems() (problems []health.Problem) {
	for listener, status := range n.certificates.Range {
		problems = append(problems, status.(func() certs.Status)().Problems(listener.(string), time.Now())...)
	}
	return problems
}

func (n *Node) certificateGauges() (gauges []telemetry.CertificateGauge) {
	for listener, status := range n.certificates.Range {
		if leaf := status.(func() certs.Status)().Leaf; leaf != nil {
			gauges = append(gauges, telemetry.CertificateGauge{
				Listener: listener.(string), Remaining: time.Until(leaf.NotAfter), Lifetime: leaf.NotAfter.Sub(leaf.NotBefore),
			})
		}
	}
	return gauges
}
