package loads

import (
	"math/rand"
	"strconv"
	"sync/atomic"

	"report/history"
)

// appends runs transactions that read lists and append to them. A window of a few lists moves on slowly.
type appends struct {
	needsNoData
	done atomic.Int64
}

const listsInUse = 4

func (l *appends) firstList() int { return int(l.done.Load() / 40) }

func (l *appends) work(w *worker) {
	for w.rests(60) {
		steps := make([]history.Step, 1+rand.Intn(4))
		for i := range steps {
			steps[i].Key = l.firstList() + rand.Intn(listsInUse)
			if rand.Intn(2) == 0 {
				steps[i].Value = w.newValue()
			}
		}
		if w.do(history.Op{Kind: "txn", Steps: steps}, func(*history.Op) error { return w.Transact(steps) }).Outcome == history.OK {
			l.done.Add(1)
		}
	}
}

func (l *appends) finish(w *worker) error {
	return w.final(numbered("", l.firstList()+listsInUse), func(op *history.Op) error {
		key, _ := strconv.Atoi(op.Key)
		op.Steps = []history.Step{{Key: key}}
		return w.Transact(op.Steps)
	})
}
