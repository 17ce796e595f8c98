package checks

import (
	"sort"
	"time"

	"report/history"
)

// checkJobs: only a BLPOP whose reply was lost may cost a job, and only one that was pushed by then.
func checkJobs(v *Verdict, ops []history.Op) {
	const unnoticed = 20 * time.Second // a node behind a partition may not know that the worker is gone
	l := newLedger()
	var lostPops []history.Op
	for _, op := range ops {
		switch {
		case op.Kind == "push":
			l.added = append(l.added, op)
		case op.Outcome == history.Unknown && op.Kind == "pop":
			lostPops = append(lostPops, op)
		case op.Outcome == history.Unknown && op.Kind == "move":
			l.doubts[op.Key]++
		case op.Outcome != history.OK:
		case op.Kind != history.Final && op.Seen == 0:
			l.empty = append(l.empty, op.Begin)
		case op.Kind == "pop":
			note(l.delivered, "popped", op.Seen)
			note(l.places, "popped", op.Seen)
		case op.Kind == "move":
			note(l.delivered, op.Key, op.Seen)
		default:
			note(l.places, op.Key, op.List...)
		}
	}
	sort.Slice(lostPops, func(i, j int) bool { return lostPops[i].End < lostPops[j].End })
	l.check(v, "jobs", func(push history.Op) bool {
		for i, pop := range lostPops {
			if push.Begin < pop.End+unnoticed && l.lastEmptyBefore(pop.Begin) < push.End+heldMax {
				lostPops = append(lostPops[:i], lostPops[i+1:]...)
				return true
			}
		}
		return false
	})
}
