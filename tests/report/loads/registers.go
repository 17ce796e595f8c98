package loads

import (
	"math/rand"
	"strconv"
	"time"

	"report/history"
)

// registers reads, writes and compares-and-sets one key.
type registers struct {
	needsNoData
	keys keyRing
}

func (l *registers) work(w *worker) {
	// This reader gives up early, so a leader that wakes up finds reads that are newer than its successor's writes.
	w.twin(400*time.Millisecond).start(&w.run.workers, func(w *worker) {
		for w.rests(100) {
			w.do(history.Op{Kind: "read", Key: l.keys.current(w)}, w.get)
		}
	})
	for w.rests(200) {
		op := history.Op{Kind: "write", Key: l.keys.current(w), Value: w.newValue()}
		if rand.Intn(2) == 0 {
			l.keys.note(w.do(op, func(op *history.Op) error { return w.Set(op.Key, strconv.Itoa(op.Value)) }))
			continue
		}
		op.Kind, op.Expected = "cas", w.do(history.Op{Kind: "read", Key: op.Key}, w.get).Seen
		w.rests(10)
		l.keys.note(w.do(op, func(op *history.Op) (err error) {
			op.Seen, err = w.CompareAndSet(op.Key, op.Expected, op.Value)
			return err
		}))
	}
}

func (l *registers) finish(w *worker) error { return w.final(l.keys.all(w), w.get) }
