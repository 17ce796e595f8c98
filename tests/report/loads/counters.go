package loads

import (
	"errors"
	"fmt"
	"math/rand"

	"report/clients"
	"report/history"
)

// counters gives each client a counter of its own. It sends pipelines of INCR and of scripts, with reads in between.
type counters struct{ needsNoData }

func (counters) work(w *worker) {
	for w.rests(200) {
		w.do(history.Op{Kind: "count", Key: fmt.Sprint("counter:", w.number), Value: 1 + rand.Intn(5)}, w.count)
	}
}

// count adds 1, op.Value times. op.List gets the replies in pairs: an increment's, and that of the read behind it.
func (w *worker) count(op *history.Op) error {
	ways := []clients.Command{{"INCR", op.Key}, {"INCR", op.Key}, {"EVAL", "return redis.call('INCR', KEYS[1])", 1, op.Key}}
	var commands []clients.Command
	for i := 0; i < op.Value; i++ {
		commands = append(commands, ways[rand.Intn(len(ways))], clients.Command{"GET", op.Key})
	}
	replies, err := w.redis().Pipeline(true, commands...)
	if replies == nil {
		return err
	}
	done := op.Value
	for i, reply := range replies {
		seen, err := clients.Number(reply, clients.Classify(reply))
		if err != nil {
			if w.Close(); !errors.Is(err, history.ErrNotDone) {
				return err
			}
			seen, done = history.Refused, done-(1-i%2)
		}
		op.List = append(op.List, seen)
	}
	if op.Value = done; done == 0 {
		return clients.Classify(replies[0])
	}
	if err != nil && w.redis().WaitsForAOF {
		return errNotConfirmed
	}
	return nil
}

func (counters) finish(w *worker) error { return w.final(numbered("counter:", Clients), w.get) }
