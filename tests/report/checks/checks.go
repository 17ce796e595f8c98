// Package checks judges a history. It knows nothing of the system that answered.
package checks

import (
	"fmt"

	"report/history"
)

// Verdict is what the checks say of a history.
type Verdict struct {
	Findings  []history.Finding
	Undecided []string          // keys whose search ran out of time. They have neither passed nor failed
	Pictures  map[string][]byte // Porcupine's page for each key that fails

	load   string
	faults []history.Fault
}

var checks = map[string]func(*Verdict, []history.Op){
	"registers": checkRegisters, "appends": checkAppends, "bank": checkBank, "locks": checkLocks, "queues": checkQueues,
	"jobs": checkJobs, "groups": checkGroups, "counters": checkCounters, "messages": checkMessages,
	"retries": checkQueues, "polls": checkQueues, "chains": checkChains,
}

// Judge needs the operations in the order of their start, with the final reads.
func Judge(ops []history.Op, faults []history.Fault) Verdict {
	v := Verdict{Pictures: map[string][]byte{}, faults: faults}
	for _, part := range split(ops, func(op history.Op) string { return op.Load }) {
		v.load = part[0].Load
		checks[v.load](&v, part)
	}
	v.load = "gateways"
	checkGateways(&v, ops)
	return v
}

func (v *Verdict) add(kind, format string, arguments ...any) {
	v.Findings = append(v.Findings, history.Finding{Subject: v.load, Kind: kind, Detail: fmt.Sprintf(format, arguments...)})
}

// split keeps the order.
func split(ops []history.Op, name func(history.Op) string) [][]history.Op {
	var parts [][]history.Op
	places := map[string]int{}
	for _, op := range ops {
		place, exists := places[name(op)]
		if !exists {
			place, places[name(op)] = len(parts), len(parts)
			parts = append(parts, nil)
		}
		parts[place] = append(parts[place], op)
	}
	return parts
}

func byKey(ops []history.Op) [][]history.Op {
	return split(ops, func(op history.Op) string { return op.Key })
}

func isPrefix(part, whole []int) bool {
	for i, value := range part {
		if i >= len(whole) || whole[i] != value {
			return false
		}
	}
	return true
}

func equal(one, other []int) bool { return len(one) == len(other) && isPrefix(one, other) }
