package loads

import (
	"fmt"
	"math/rand"
	"time"

	"report/clients"
	"report/history"
)

// chains has workers that move jobs to lists of their own. Others, who connect in another way, take them from there and pass them on.
type chains struct{ needsNoData }

func (chains) work(w *worker) {
	w.startPusher("chains", 600)
	w.run.newWorker(w.load, w.number+2*Clients, clients.Timeout).start(&w.run.workers, func(w *worker) {
		other := (w.number + 1) % Clients
		for op := (history.Op{Kind: "pass", Key: fmt.Sprint("passed:", other)}); w.rests(100); {
			w.takeJob(op, move(fmt.Sprint("moved:", other), op.Key))
		}
	})
	for op := (history.Op{Kind: "move", Key: fmt.Sprint("moved:", w.number)}); w.rests(300); {
		w.poll(op, move("chains", op.Key), 1+rand.Intn(4))
	}
}

func (chains) finish(w *worker) error {
	time.Sleep(returnTime)
	return w.final(append(append(numbered("moved:", Clients), numbered("passed:", Clients)...), "chains"), w.readList)
}
