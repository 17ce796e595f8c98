package checks

import (
	"math"
	"sort"
	"time"

	"report/history"
)

// ledger follows items from their producers to the places where they end.
type ledger struct {
	added     []history.Op
	empty     []time.Duration // when requests began that found nothing
	places    map[int][]string
	delivered map[int][]string // the places that workers were told of
	doubts    map[string]int   // requests with an unknown outcome, each of which may have brought an item to this place
}

func newLedger() *ledger {
	return &ledger{places: map[int][]string{}, delivered: map[int][]string{}, doubts: map[string]int{}}
}

// heldMax is how long an item may be held for a worker that is out of reach, while others find nothing.
const heldMax = 25 * time.Second

func (l *ledger) lastEmptyBefore(end time.Duration) (last time.Duration) {
	for _, at := range l.empty {
		if at < end {
			last = at
		}
	}
	return last
}

func note(to map[int][]string, place string, items ...int) {
	for _, item := range items {
		to[item] = append(to[item], place)
	}
}

// check: each item ends in one place. Unless it is still waiting, its worker was told of it, once.
func (l *ledger) check(v *Verdict, waiting string, mayVanish func(added history.Op) bool) {
	for _, op := range l.added {
		places, delivered := l.places[op.Value], l.delivered[op.Value]
		delete(l.places, op.Value)
		switch {
		case op.Outcome == history.Failed && len(places)+len(delivered) > 0:
			v.add("a refused job", "%+v is in %v", op, places)
		case len(places) == 0 && (len(delivered) > 0 || op.Outcome == history.OK && !mayVanish(op)):
			v.add("a lost job", "%+v", op)
		case len(places) > 1 || len(delivered) > 1 || len(delivered) == 1 && delivered[0] != places[0]:
			v.add("a repeated job", "%+v was delivered to %v, and is in %v", op, delivered, places)
		case len(places) == 1 && places[0] == waiting && op.Outcome == history.OK && l.lastEmptyBefore(math.MaxInt64) > op.End+heldMax:
			v.add("a stuck job", "%+v", op)
		case len(places) == 1 && len(delivered) == 0 && places[0] != waiting:
			if l.doubts[places[0]]--; l.doubts[places[0]] < 0 {
				v.add("a job that its worker was not told of", "%+v is in %v", op, places)
			}
		}
	}
	for item, places := range l.places {
		v.add("a job from nowhere", "%d is in %v", item, places)
	}
}

// checkJobs: only a BLPOP whose reply was lost may cost a job, and only one that was pushed by then.
func checkJobs(v *Verdict, ops []history.Op) {
	const unnoticed = 20 * time.Second // a node behind a partition may not know that the worker is gone
	l := newLedger()
	var lostPops []history.Op
	for _, op := range ops {
		switch {
		case op.Kind == "push":
			l.added = append(l.added, op)
		case op.Outcome == history.Unknown && op.Kind == "pop":
			lostPops = append(lostPops, op)
		case op.Outcome == history.Unknown && op.Kind == "move":
			l.doubts[op.Key]++
		case op.Outcome != history.OK:
		case op.Kind != history.Final && op.Seen == 0:
			l.empty = append(l.empty, op.Begin)
		case op.Kind == "pop":
			note(l.delivered, "popped", op.Seen)
			note(l.places, "popped", op.Seen)
		case op.Kind == "move":
			note(l.delivered, op.Key, op.Seen)
		default:
			note(l.places, op.Key, op.List...)
		}
	}
	sort.Slice(lostPops, func(i, j int) bool { return lostPops[i].End < lostPops[j].End })
	l.check(v, "jobs", func(push history.Op) bool {
		for i, pop := range lostPops {
			if push.Begin < pop.End+unnoticed && l.lastEmptyBefore(pop.Begin) < push.End+heldMax {
				lostPops = append(lostPops[:i], lostPops[i+1:]...)
				return true
			}
		}
		return false
	})
}
