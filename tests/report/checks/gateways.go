package checks

import (
	"fmt"
	"strings"
	"time"

	"report/history"
)

// checkGateways: a gateway's clients learn the outcome of each request, unless the gateway itself was stopped while they
// were connected, or an outage has lasted for 10 s.
func checkGateways(v *Verdict, ops []history.Op) {
	for _, ofClient := range split(ops, func(op history.Op) string { return fmt.Sprint(op.Load, op.Client) }) {
		var since time.Duration
		for _, op := range ofClient {
			isInDoubt := op.Outcome == history.Unknown && !strings.HasPrefix(op.Error, history.ErrPartly.Error()+": OOM")
			if op.Route == history.Gateway && isInDoubt && op.End-since < 10*time.Second && !v.gatewayWasStopped(since, op.End) {
				v.add("an unknown outcome", "%+v", op)
			}
			since = op.Begin
		}
	}
}

func (v *Verdict) gatewayWasStopped(from, to time.Duration) bool {
	for _, fault := range v.faults {
		if fault.HitsGateway && fault.Begin <= to && fault.End >= from {
			return true
		}
	}
	return false
}
