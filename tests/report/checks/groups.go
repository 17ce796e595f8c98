package checks

import "report/history"

// checkGroups: each entry goes to one consumer, and is pending there until it is acknowledged.
func checkGroups(v *Verdict, ops []history.Op) {
	l := newLedger()
	var acks []history.Op
	for _, op := range ops {
		switch {
		case op.Kind == "add":
			l.added = append(l.added, op)
		case op.Kind == "ack":
			acks = append(acks, op)
		case op.Kind == "take" && op.Outcome == history.Unknown:
			l.doubts[op.Key]++
		case op.Outcome != history.OK:
		case op.Kind == "take" && op.List == nil:
			l.empty = append(l.empty, op.Begin)
		case op.Kind == "take":
			note(l.delivered, op.Key, op.List...)
		default:
			note(l.places, op.Key, op.List...)
		}
	}
	for _, op := range acks {
		if op.Outcome == history.OK && op.Seen != 1 {
			v.add("a job that was not pending", "%+v", op)
		} else if op.Outcome == history.OK || op.Outcome == history.Unknown && l.places[op.Value] == nil {
			note(l.places, l.delivered[op.Value][0], op.Value)
		}
	}
	l.check(v, "rest", func(history.Op) bool { return false })
}
