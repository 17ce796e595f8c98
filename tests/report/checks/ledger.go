package checks

import (
	"math"
	"time"

	"report/history"
)

// ledger follows items from their producers to the places where they end.
type ledger struct {
	added     []history.Op
	empty     []time.Duration // the start of each request that found nothing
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
		case len(places) == 0 && len(delivered) > 0 && op.Outcome != history.OK:
			v.add("a lost job that was not acknowledged", "%+v", op)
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
