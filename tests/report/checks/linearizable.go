package checks

import (
	"bytes"
	"fmt"
	"time"

	"github.com/anishathalye/porcupine"

	"report/history"
)

var searchTime = time.Minute // for one key

// model says what one server could answer. S is the state of a key, which starts as the zero value.
type model[S comparable] func(state S, op *history.Op) (isPossible bool, next S)

// linearize lets Porcupine search for an order of one key's operations that fits both the model and the clock.
func linearize[S comparable](v *Verdict, ops []history.Op, step model[S]) {
	var operations []porcupine.Operation
	var end time.Duration
	for _, op := range ops {
		if op.End > end {
			end = op.End
		}
	}
	for i, op := range ops {
		if op.Outcome == history.Unknown {
			op.End = end + time.Second // to come last is as good as never
		}
		if op.Outcome != history.Failed {
			operations = append(operations, porcupine.Operation{ClientId: op.Client, Input: &ops[i], Call: int64(op.Begin), Return: int64(op.End)})
		}
	}
	rules := porcupine.Model{
		Init:              func() any { return *new(S) },
		Step:              func(state, op, _ any) (bool, any) { return step(state.(S), op.(*history.Op)) },
		DescribeOperation: func(op, _ any) string { return describe(op.(*history.Op)) },
	}
	result, info := porcupine.CheckOperationsVerbose(rules, operations, searchTime)
	if result == porcupine.Unknown {
		v.Undecided = append(v.Undecided, ops[0].Key)
	}
	if result != porcupine.Illegal {
		return
	}
	v.add("not linearizable", "%s, used from %v", ops[0].Key, ops[0].Begin)
	for _, fault := range v.faults {
		info.AddAnnotations([]porcupine.Annotation{{Tag: fmt.Sprint("machine ", fault.Node), Start: int64(fault.Begin), End: int64(fault.End),
			Description: fault.Name}})
	}
	var page bytes.Buffer
	if err := porcupine.Visualize(rules, info, &page); err != nil {
		panic(err)
	}
	v.Pictures[ops[0].Key] = page.Bytes()
}

func describe(op *history.Op) string {
	text := op.Kind
	if op.Value != 0 {
		text += fmt.Sprint(" ", op.Value)
	}
	if op.Kind == "cas" {
		text += fmt.Sprint(" if ", op.Expected)
	}
	switch {
	case op.Outcome == history.Unknown:
		return text + " -> ?"
	case op.List != nil:
		return fmt.Sprint(text, " -> ", op.List)
	}
	return fmt.Sprint(text, " -> ", op.Seen)
}

// settle decides unknown outcomes, for loads in which each reply names the value that it met. A write whose value somebody
// saw had happened by then. One that nobody saw explains nothing, and is left out. Unknown unlocks stay as they are.
func settle(ops []history.Op) []history.Op {
	seenBy := map[int]time.Duration{}
	for _, op := range ops {
		if at, isSeen := seenBy[op.Seen]; op.Outcome == history.OK && op.Seen != 0 && (!isSeen || op.End < at) {
			seenBy[op.Seen] = op.End
		}
	}
	var settled []history.Op
	for _, op := range ops {
		if at, isSeen := seenBy[op.Value]; op.Outcome == history.Unknown && op.Kind != "unlock" {
			if !isSeen || at < op.Begin {
				continue
			}
			op.Outcome, op.End, op.Seen = history.OK, at, op.Expected
		} else if op.Kind == "lock" && isSeen && at >= op.Begin && at < op.End {
			op.End = at // a slow reply must not hide an early expiry
		}
		settled = append(settled, op)
	}
	return settled
}
