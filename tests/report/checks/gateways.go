package checks

import (
	"fmt"
	"strings"
	"time"

	"report/history"
)

// checkGateways: a gateway's clients learn the outcome of each request that they wait for, unless the gateway itself was
// stopped, or an outage has lasted for 10 s. Its subscribers stay connected through any fault that is not severe.
func checkGateways(v *Verdict, ops []history.Op) {
	const longOutage, recovery = 10 * time.Second, 5 * time.Second
	for _, ofClient := range split(ops, func(op history.Op) string { return fmt.Sprint(op.Load, op.Client) }) {
		var since time.Duration
		for _, op := range ofClient {
			switch {
			case op.Route != history.Gateway || strings.HasPrefix(op.Error, history.ErrGaveUp.Error()):
			case op.Kind == "listen" && op.Error != "" && !v.isExcused(op.End-recovery, op.End, true):
				v.add("a lost subscription", "subscriber %d at %v: %s", op.Client, op.End, op.Error)
			case op.Outcome == history.Unknown && !v.isExcused(since, op.End, op.End-since >= longOutage):
				v.add("an unknown outcome", "%+v", op)
			}
			since = op.Begin
		}
	}
}

func (v *Verdict) isExcused(from, to time.Duration, bySevereFaults bool) bool {
	for _, fault := range v.faults {
		if (fault.HitsGateway || fault.IsSevere && bySevereFaults) && fault.Begin <= to && fault.End >= from {
			return true
		}
	}
	return false
}
