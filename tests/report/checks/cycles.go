package checks

import (
	"math"
	"sort"
	"time"

	"report/history"
)

// reason is why one transaction must come before another.
type reason int

const (
	writeWrite reason = 1 << iota // the other appended right behind it
	writeRead                     // the other read its write
	readWrite                     // it did not see the other's write
	realTime                      // it had ended when the other began
)

// anomalies are cycles with one edge of the first reason, and any number of the others. The worst one comes first.
var anomalies = []struct {
	name          string
	first, others reason
}{
	{"G0", writeWrite, writeWrite},
	{"G1c", writeRead, writeWrite | writeRead},
	{"G-single", readWrite, writeWrite | writeRead},
	{"G2", readWrite, writeWrite | writeRead | readWrite},
	{"G0-realtime", writeWrite, realTime | writeWrite},
	{"G1c-realtime", writeRead, realTime | writeWrite | writeRead},
	{"G-single-realtime", readWrite, realTime | writeWrite | writeRead},
	{"G2-realtime", readWrite, realTime | writeWrite | writeRead | readWrite},
}

type edge struct {
	to  int
	why reason
}

type graph struct {
	ops   []history.Op
	edges [][]edge
}

// newGraph has the edges of real time, but for those that follow from others.
func newGraph(ops []history.Op) *graph {
	g := &graph{ops, make([][]edge, len(ops))}
	for from, op := range ops {
		if op.Outcome != history.OK {
			continue
		}
		nextEnd := time.Duration(math.MaxInt64)
		for to := sort.Search(len(ops), func(i int) bool { return ops[i].Begin > op.End }); to < len(ops) && ops[to].Begin <= nextEnd; to++ {
			g.link(from, to, realTime)
			if ops[to].Outcome == history.OK && ops[to].End < nextEnd {
				nextEnd = ops[to].End
			}
		}
	}
	return g
}

func (g *graph) link(from, to int, why reason) {
	if from != to {
		g.edges[from] = append(g.edges[from], edge{to, why})
	}
}

// components finds the groups of transactions that all reach each other, by Tarjan's algorithm.
func (g *graph) components() (groups []map[int]bool) {
	var stack []int
	low := make([]int, len(g.ops)) // the lowest place on the stack that it reaches, from 1; 0 before its visit
	var visit func(int)
	visit = func(from int) {
		stack = append(stack, from)
		place := len(stack)
		low[from] = place
		for _, e := range g.edges[from] {
			if low[e.to] == 0 {
				visit(e.to)
			}
			if low[e.to] < low[from] {
				low[from] = low[e.to]
			}
		}
		if low[from] == place {
			group := map[int]bool{}
			for _, member := range stack[place-1:] {
				group[member], low[member] = true, math.MaxInt
			}
			if stack = stack[:place-1]; len(group) > 1 {
				groups = append(groups, group)
			}
		}
	}
	for i := range g.ops {
		if low[i] == 0 {
			visit(i)
		}
	}
	return groups
}

// path returns the transactions on a shortest way inside a group, or nil.
func (g *graph) path(group map[int]bool, from, to int, allowed reason) (way []history.Op) {
	before := map[int]int{from: -1}
	for waiting := []int{from}; len(waiting) > 0; waiting = waiting[1:] {
		if waiting[0] == to {
			for at := to; at >= 0; at = before[at] {
				way = append([]history.Op{g.ops[at]}, way...)
			}
			return way
		}
		for _, e := range g.edges[waiting[0]] {
			if _, isKnown := before[e.to]; !isKnown && group[e.to] && e.why&allowed != 0 {
				before[e.to] = waiting[0]
				waiting = append(waiting, e.to)
			}
		}
	}
	return nil
}

func (g *graph) worstCycle(group map[int]bool) (string, []history.Op) {
	for _, anomaly := range anomalies {
		for from := range group {
			for _, e := range g.edges[from] {
				if e.why != anomaly.first {
					continue
				}
				if way := g.path(group, e.to, from, anomaly.others); way != nil {
					return anomaly.name, way
				}
			}
		}
	}
	panic("real time alone has no cycle")
}

func (g *graph) reportCycles(v *Verdict) {
	for _, group := range g.components() {
		name, way := g.worstCycle(group)
		v.add(name, "%+v", way)
	}
}
