package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sort"
	"strings"
	"time"
)

// JSON has one operation on each line.
func JSON(ops []Op) []byte {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	for _, op := range ops {
		if err := encoder.Encode(op); err != nil {
			panic(err)
		}
	}
	return text.Bytes()
}

// EDN has the transactions among ops, in the form of Elle's list-append checker.
func EDN(ops []Op) []byte {
	type event struct {
		at      time.Duration
		kind    Outcome
		process int
		steps   []Step
	}
	var events []event
	processes, count := map[int]int{}, 0
	for _, op := range ops {
		if op.Steps == nil {
			continue
		}
		process, exists := processes[op.Client]
		if !exists {
			process, processes[op.Client] = count, count
			count++
		}
		events = append(events, event{op.Begin, "invoke", process, op.Steps}, event{op.End, op.Outcome, process, op.Steps})
		if op.Outcome == Unknown {
			delete(processes, op.Client) // for Elle, this process is busy for ever
		}
	}
	sort.SliceStable(events, func(i, j int) bool { return events[i].at < events[j].at })
	var text bytes.Buffer
	for index, e := range events {
		fmt.Fprintf(&text, "{:index %d, :time %d, :type :%s, :process %d, :f :txn, :value [%s]}\n",
			index, e.at, e.kind, e.process, ednSteps(e.steps, e.kind == OK))
	}
	return text.Bytes()
}

func ednSteps(steps []Step, hasReply bool) string {
	parts := make([]string, len(steps))
	for i, step := range steps {
		switch {
		case step.Value != 0:
			parts[i] = fmt.Sprintf("[:append %d %d]", step.Key, step.Value)
		case hasReply && len(step.List) > 0:
			parts[i] = fmt.Sprintf("[:r %d %v]", step.Key, step.List)
		default:
			parts[i] = fmt.Sprintf("[:r %d nil]", step.Key)
		}
	}
	return strings.Join(parts, " ")
}
