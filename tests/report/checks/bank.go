package checks

import "report/history"

// checkBank: each read sees all the money, and no account below zero.
func checkBank(v *Verdict, ops []history.Op) {
	for _, op := range ops {
		if op.Kind == "transfer" || op.Outcome != history.OK {
			continue
		}
		total := 0
		for _, balance := range op.List {
			if total += balance; balance < 0 {
				v.add("an overdraft", "%+v", op)
			}
		}
		if total != op.Expected {
			v.add("a wrong total", "%+v", op)
		}
	}
}
