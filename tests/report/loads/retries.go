package loads

import (
	"fmt"
	"math/rand"
	"sync/atomic"
	"time"

	"report/clients"
	"report/history"
)

// ownLists gives out lists that only one client uses, so that Porcupine's searches stay short.
type ownLists struct {
	needsNoData
	count atomic.Int64
}

func (l *ownLists) next(w *worker) string { return fmt.Sprint(w.load, ":", l.count.Add(1)-1) }

func (l *ownLists) finish(w *worker) error {
	return w.final(numbered(w.load+":", int(l.count.Load())), w.readList)
}

// retries has impatient clients. After a timeout they may move to another node, and send the same bytes again: at once, as a
// library does, or after a read, as a new command.
type retries struct{ ownLists }

// work has more clients behind gateways, where few requests time out.
func (l *retries) work(w *worker) {
	for i := 1; i <= 3 && w.Route() == history.Gateway; i++ {
		w.run.newWorker(w.load, w.number+i*Clients, clients.Timeout).start(&w.run.workers, l.useLists)
	}
	l.useLists(w)
}

func (l *retries) useLists(w *worker) {
	const doubtsMax, requestsMax = 3, 100 // on one list
	for !w.run.isOver.Load() {
		key := l.next(w)
		for doubts, requests := 0, 0; doubts < doubtsMax && requests < requestsMax && w.rests(200); requests++ {
			op := history.Op{Kind: "pop", Key: key}
			switch rand.Intn(7) {
			case 0, 1, 2, 3:
				op.Kind, op.Value = "push", w.newValue()
			case 4:
				w.look(key)
			}
			if w.hurry(op).Outcome == history.Unknown {
				doubts++
				w.repeat(op)
			}
		}
	}
}

func (w *worker) hurry(op history.Op) history.Op {
	command := clients.Command{"LPOP", op.Key}
	if op.Kind == "push" {
		command = clients.Command{"RPUSH", op.Key, op.Value}
	}
	return w.do(op, func(op *history.Op) (err error) {
		op.Seen, err = clients.Number(w.redis().WriteWithin(time.Duration(60+rand.Intn(400))*time.Millisecond, command))
		return err
	})
}

func (w *worker) repeat(op history.Op) {
	if rand.Intn(4) == 0 {
		w = w.run.newWorker(w.load, (w.number+Clients)*Clients+rand.Intn(Clients), clients.Timeout)
		defer w.Close()
	}
	if rand.Intn(3) > 0 {
		w.look(op.Key)
	}
	w.hurry(op)
}

func (w *worker) look(key string) { w.do(history.Op{Kind: "read", Key: key}, w.readList) }
