package loads

import (
	"math/rand"
	"time"

	"report/checks"
	"report/history"
)

// locks competes for one lock. Some holders never release it, so it must expire.
type locks struct {
	needsNoData
	keys keyRing
}

func (l *locks) work(w *worker) {
	for w.rests(200) {
		op := l.keys.note(w.do(history.Op{Kind: "lock", Key: l.keys.current(w), Value: w.newValue()}, func(op *history.Op) (err error) {
			op.Seen, err = w.Lock(op.Key, op.Value, checks.LockDuration)
			return err
		}))
		if op.Outcome == history.OK && op.Seen == 0 && rand.Intn(10) > 0 && w.rests(100) {
			l.keys.note(w.do(history.Op{Kind: "unlock", Key: op.Key, Value: op.Value}, func(op *history.Op) (err error) {
				op.Seen, err = w.Unlock(op.Key, op.Value)
				return err
			}))
		}
	}
}

// finish gives the last locks time to expire. All must be free then.
func (l *locks) finish(w *worker) error {
	end := time.Now().Add(5 * checks.LockDuration)
	return w.final(l.keys.all(w), func(op *history.Op) error {
		for ; ; time.Sleep(100 * time.Millisecond) {
			if err := w.get(op); err != nil || op.Seen == 0 || time.Now().After(end) {
				return err
			}
		}
	})
}
