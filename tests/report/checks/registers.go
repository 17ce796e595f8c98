package checks

import "report/history"

// checkRegisters: each operation meets the last value that was written.
func checkRegisters(v *Verdict, ops []history.Op) {
	for _, ofKey := range byKey(settle(ops)) {
		linearize(v, ofKey, func(value int, op *history.Op) (bool, int) {
			switch {
			case op.Kind == "write":
				return true, op.Value
			case op.Kind == "cas" && value == op.Expected:
				return op.Seen == value, op.Value
			}
			return op.Seen == value, value
		})
	}
}
