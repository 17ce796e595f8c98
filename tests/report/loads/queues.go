package loads

import (
	"math/rand"

	"github.com/gomodule/redigo/redis"

	"report/checks"
	"report/clients"
	"report/history"
)

// queues pushes to a list and pops from it, without blocking.
type queues struct {
	needsNoData
	keys keyRing
}

// newQueues leaves room for the requests that the other clients have in flight when a list is used up.
func newQueues() *queues {
	return &queues{keys: keyRing{doubts: checks.QueueDoubtsMax - (Clients - 1)}}
}

func (w *worker) push(key string) history.Op {
	return w.do(history.Op{Kind: "push", Key: key, Value: w.newValue()}, func(op *history.Op) (err error) {
		op.Seen, err = redis.Int(w.redis().Write("RPUSH", key, op.Value))
		return err
	})
}

func (w *worker) readList(op *history.Op) (err error) {
	op.List, err = redis.Ints(w.redis().Read("LRANGE", op.Key, 0, -1))
	return err
}

func (l *queues) work(w *worker) {
	for w.rests(200) {
		if rand.Intn(100) < 45 {
			l.keys.note(w.push(l.keys.current(w)))
			continue
		}
		l.keys.note(w.do(history.Op{Kind: "pop", Key: l.keys.current(w)}, func(op *history.Op) (err error) {
			op.Seen, err = clients.Number(w.redis().Write("LPOP", op.Key))
			return err
		}))
	}
}

func (l *queues) finish(w *worker) error { return w.final(l.keys.all(w), w.readList) }
