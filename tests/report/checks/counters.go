package checks

import "report/history"

// checkCounters: each increment counts once, in the order of its pipeline. One with an unknown outcome may count at any later time.
func checkCounters(v *Verdict, ops []history.Op) {
	for _, ofKey := range byKey(ops) {
		value, inDoubt := 0, 0
		see := func(op history.Op, seen, added int) {
			switch excess := seen - value - added; {
			case excess < 0:
				v.add("a missing increment", "it was %d before %+v", value, op)
			case excess > inDoubt:
				v.add("a repeated increment", "it was %d before %+v", value, op)
			default:
				inDoubt -= excess
			}
			value = seen
		}
		for _, op := range ofKey {
			switch {
			case op.Outcome == history.Unknown:
				inDoubt += op.Value
			case op.Outcome == history.OK && op.Kind == history.Final:
				see(op, op.Seen, 0)
			case op.Outcome == history.OK:
				for i, seen := range op.List {
					if seen != history.Refused {
						see(op, seen, 1-i%2)
					}
				}
			}
		}
	}
}
