package checks

import (
	"fmt"
	"strings"

	"report/history"
)

type queue struct {
	items  string // each with a blank behind it
	isOver bool   // after the final read
}

// checkQueues: items leave in the order in which they came, and each push returns the true length.
func checkQueues(v *Verdict, ops []history.Op) {
	for _, ofKey := range byKey(ops) {
		linearize(v, ofKey, newQueueSearch(ofKey).step)
	}
}

func stepQueue(q queue, op *history.Op) (bool, queue) {
	isUnknown := op.Outcome == history.Unknown
	head, rest, hasItems := strings.Cut(q.items, " ")
	switch {
	case q.isOver:
		return isUnknown, q
	case op.Kind == "push":
		q.items += fmt.Sprint(op.Value, " ")
		return isUnknown || op.Seen == strings.Count(q.items, " "), q
	case op.Kind == "pop" && hasItems:
		return isUnknown || head == fmt.Sprint(op.Seen), queue{items: rest}
	case isUnknown:
		return false, q // it has no effect here, so it may as well come last
	case op.Kind == "pop":
		return op.Seen == 0, q
	}
	return fmt.Sprint(op.List) == fmt.Sprint(strings.Fields(q.items)), queue{q.items, op.Kind == history.Final}
}
