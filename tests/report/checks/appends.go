package checks

import "report/history"

// lists is a history of appends. A list shows the order of all writes to it, and a read shows which of them came before.
// That is the idea of Elle (Kingsbury and Alvaro, 2020). The anomalies have Adya's names, as they do there.
type lists struct {
	ops     []history.Op
	writers map[int]int   // for each value, its place in ops
	final   map[int][]int // for each key
	places  map[int]int   // for each value that was kept, its place in its final list
}

func newLists(ops []history.Op) *lists {
	l := &lists{ops, map[int]int{}, map[int][]int{}, map[int]int{}}
	for i, op := range ops {
		for _, step := range op.Steps {
			if step.Value != 0 {
				l.writers[step.Value] = i
			} else if op.Kind == history.Final && op.Outcome == history.OK {
				l.final[step.Key] = step.List
				for place, value := range step.List {
					l.places[value] = place
				}
			}
		}
	}
	return l
}

func (l *lists) isKept(value int) bool {
	_, isKept := l.places[value]
	return isKept
}

// checkAppends: transactions are strictly serializable.
func checkAppends(v *Verdict, ops []history.Op) {
	l, g := newLists(ops), newGraph(ops)
	for _, list := range l.final {
		for place := 1; place < len(list); place++ {
			g.link(l.writers[list[place-1]], l.writers[list[place]], writeWrite)
		}
	}
	updaters := map[[2]int]int{}
	for i, op := range ops {
		l.checkWrites(v, op)
		if op.Outcome != history.OK {
			continue
		}
		for key, read := range externalReads(v, op) {
			version := [2]int{key, lastOf(read)}
			if lastAppend(op, key) != 0 {
				if other, exists := updaters[version]; exists {
					v.add("lost update", "%+v and %+v", ops[other], op)
				}
				updaters[version] = i
			}
			if !l.checkRead(v, i, key, read) {
				continue
			}
			if len(read) > 0 {
				g.link(l.writers[lastOf(read)], i, writeRead)
			}
			if final := l.final[key]; len(read) < len(final) {
				g.link(i, l.writers[final[len(read)]], readWrite)
			}
		}
	}
	g.reportCycles(v)
}

// checkWrites: a transaction that was acknowledged, or has left any write, has left all of them, in order.
func (l *lists) checkWrites(v *Verdict, op history.Op) {
	kept, lost, places := 0, 0, map[int]int{}
	for _, step := range op.Steps {
		if place, isKept := l.places[step.Value]; isKept {
			if kept++; place < places[step.Key] {
				v.add("internal", "%+v", op)
			}
			places[step.Key] = place
		} else if step.Value != 0 {
			lost++
		}
	}
	if lost > 0 && op.Outcome == history.OK {
		v.add("a lost write", "%+v", op)
	} else if lost > 0 && kept > 0 {
		v.add("half a transaction", "%+v", op)
	}
}

// externalReads returns each list as the transaction found it, without its own appends.
func externalReads(v *Verdict, op history.Op) map[int][]int {
	found, own := map[int][]int{}, map[int][]int{}
	for _, step := range op.Steps {
		if step.Value != 0 {
			own[step.Key] = append(own[step.Key], step.Value)
			continue
		}
		size := len(step.List) - len(own[step.Key])
		earlier, hasRead := found[step.Key]
		if size < 0 || !equal(step.List[size:], own[step.Key]) || hasRead && !equal(earlier, step.List[:size]) {
			v.add("internal", "%+v", op)
		} else {
			found[step.Key] = step.List[:size]
		}
	}
	return found
}

// checkRead says whether the read shows a committed version of the list.
func (l *lists) checkRead(v *Verdict, reader, key int, read []int) bool {
	kind, seen := "", map[int]bool{}
	if !isPrefix(read, l.final[key]) {
		if kind = "incompatible order"; onlyReads(l.ops[reader]) {
			kind += " in a read"
		}
	}
	for place, value := range read {
		switch writer, exists := l.writers[value]; {
		case !exists || writer == reader || lastAppend(l.ops[writer], key) == 0:
			kind = "a value from nowhere"
		case seen[value]:
			kind = "a repeated write"
		case l.ops[writer].Outcome == history.Failed:
			kind = "G1a"
		case place == len(read)-1 && lastAppend(l.ops[writer], key) != value:
			kind = "G1b"
		}
		seen[value] = true
	}
	if kind != "" {
		v.add(kind, "list %d in %+v", key, l.ops[reader])
	}
	return kind == ""
}

func onlyReads(op history.Op) bool {
	for _, step := range op.Steps {
		if step.Value != 0 {
			return false
		}
	}
	return true
}

func lastAppend(op history.Op, key int) (value int) {
	for _, step := range op.Steps {
		if step.Key == key && step.Value != 0 {
			value = step.Value
		}
	}
	return value
}

func lastOf(list []int) int {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1]
}
