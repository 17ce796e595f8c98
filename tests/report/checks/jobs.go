package checks

import (
	"time"

	"report/history"
)

// ledger follows items from their producers to the places where they end.
type ledger struct {
	added     []history.Op
	places    map[int][]string
	delivered map[int][]string // the places that workers were told of
	doubts    map[string]int   // requests with an unknown outcome, each of which may have brought an item to this place
}

func newLedger() *ledger {
	return &ledger{places: map[int][]string{}, delivered: map[int][]string{}, doubts: map[string]int{}}
}

func note(to map[int][]string, place string, items ...int) {
	for _, item := range items {
		if item != 0 {
			to[item] = append(to[item], place)
		}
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

// checkJobs: only a BLPOP whose reply was lost may cost a job, and only one that was pushed about then.
func checkJobs(v *Verdict, ops []history.Op) {
	const about = 5 * time.Second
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
		case op.Kind == "pop":
			note(l.delivered, "popped", op.Seen)
			note(l.places, "popped", op.Seen)
		case op.Kind == "move":
			note(l.delivered, op.Key, op.Seen)
		default:
			note(l.places, op.Key, op.List...)
		}
	}
	l.check(v, "jobs", func(push history.Op) bool {
		for i, pop := range lostPops {
			if push.Begin < pop.End+about && push.End > pop.Begin-about {
				lostPops = append(lostPops[:i], lostPops[i+1:]...)
				return true
			}
		}
		return false
	})
}
