package checks

import (
	"strings"

	"report/history"
)

// checkChains: both steps of a chain keep the rules for jobs. So each worker is told of each job that it has moved, even if the
// next one has already taken it.
func checkChains(v *Verdict, ops []history.Op) {
	var first, second []history.Op
	for _, op := range ops {
		switch op.Kind {
		case "push":
			first, second = append(first, op), append(second, op)
		case "move":
			first = append(first, op)
		case "pass":
			if op.Kind = "move"; op.Seen != 0 || op.Outcome != history.OK { // its nil says nothing of the other lists
				second = append(second, op)
			}
		default:
			key := op.Key
			op.Key = strings.NewReplacer("passed:", "moved:", "chains", "jobs").Replace(key)
			first = append(first, op)
			if op.Key = key; !strings.HasPrefix(key, "passed:") {
				op.Key = "jobs"
			}
			second = append(second, op)
		}
	}
	checkJobs(v, first)
	checkJobs(v, second)
}
