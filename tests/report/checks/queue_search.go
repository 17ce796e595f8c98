package checks

import (
	"strconv"
	"strings"
	"time"

	"report/history"
)

// QueueDoubtsMax is how many unknown outcomes the history of one list may have. Each makes Porcupine's search longer.
const QueueDoubtsMax = 9

// queueSearch spares Porcupine orders that cannot change its verdict:
//   - Items that nobody has seen are all alike.
//   - So are unknown pushes of such items, and so are unknown pops. They have no end, so they may as well happen in the
//     order of their start.
//   - No item is pushed behind one that is known to leave after it.
type queueSearch struct {
	isSeen map[int]bool
	turns  map[*history.Op]int
	exits  map[string][2]time.Duration // from when until when an item leaves, if it was pushed once
}

type searchedQueue struct {
	queue
	pops, pushes int // how many of those that take turns have happened
}

func newQueueSearch(ops []history.Op) *queueSearch {
	s := &queueSearch{map[int]bool{}, map[*history.Op]int{}, map[string][2]time.Duration{}}
	for _, op := range ops {
		if op.Outcome == history.OK {
			s.see(op)
		}
	}
	turns, pushes := map[string]int{}, map[int]int{}
	for i, op := range ops {
		if op.Outcome == history.Unknown && (op.Kind == "pop" || op.Kind == "push" && !s.isSeen[op.Value]) {
			turns[op.Kind]++
			s.turns[&ops[i]] = turns[op.Kind]
		}
		if pushes[op.Value]++; pushes[op.Value] > 1 {
			delete(s.exits, strconv.Itoa(op.Value))
		}
	}
	return s
}

func (s *queueSearch) see(op history.Op) {
	if op.Kind == "pop" {
		s.isSeen[op.Seen], s.exits[strconv.Itoa(op.Seen)] = true, [2]time.Duration{op.Begin, op.End}
	}
	for place, item := range op.List {
		if s.isSeen[item] = true; op.Kind == history.Final {
			at := op.End + time.Duration(place)
			s.exits[strconv.Itoa(item)] = [2]time.Duration{at, at}
		}
	}
}

func (s *queueSearch) wouldOvertake(q queue, value int) bool {
	exit, isKnown := s.exits[strconv.Itoa(value)]
	for ahead := range strings.FieldsSeq(q.items) {
		if isKnown && exit[1] < s.exits[ahead][0] {
			return true
		}
	}
	return false
}

func (s *queueSearch) step(q searchedQueue, op *history.Op) (isPossible bool, next searchedQueue) {
	const unseen = -1
	if turn := s.turns[op]; turn != 0 {
		count := &q.pops
		if op.Kind == "push" {
			count = &q.pushes
		}
		if *count++; *count != turn {
			return false, q
		}
	}
	alike := *op
	if op.Kind == "push" && !s.isSeen[op.Value] {
		alike.Value = unseen
	} else if op.Kind == "push" && !q.isOver && s.wouldOvertake(q.queue, op.Value) {
		return false, q
	}
	isPossible, q.queue = stepQueue(q.queue, &alike)
	return isPossible, q
}
