// Package loads has what the clients do. The package checks judges each load.
package loads

import (
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"report/clients"
	"report/history"
	"report/lab"
	"report/systems"
)

// load is the state that its clients share.
type load interface {
	// prepare runs before any fault.
	prepare(w *worker) error
	// work is one client, until the run ends.
	work(w *worker)
	// finish reads what is left, after all clients have ended.
	finish(w *worker) error
}

type needsNoData struct{}

func (needsNoData) prepare(*worker) error { return nil }

// Clients is enough for a load to use each way to connect.
const Clients = 6

var (
	// Common are the loads that etcd has the operations for.
	Common = []string{"registers", "appends", "bank", "locks"}
	// Released are those that the last release passes too.
	Released = append(Common, "queues", "jobs", "groups", "counters")
	All      = append(Released, "messages", "retries", "polls", "chains")
)

var errNotConfirmed = errors.New("WAITAOF has not confirmed it")

// Running is the clients of one run.
type Running struct {
	system   systems.System
	recorder *history.Recorder
	speed    int
	loads    map[string]load
	values   atomic.Int64
	isOver   atomic.Bool
	workers  sync.WaitGroup
}

type worker struct {
	clients.Client
	run    *Running
	load   string
	number int
}

// Start runs so many clients for each of the named loads. Their pauses are divided by `speed`.
func Start(system systems.System, recorder *history.Recorder, names []string, count, speed int) (*Running, error) {
	known := map[string]load{"registers": &registers{keys: keyRing{doubts: 8}}, "appends": &appends{}, "bank": bank{},
		"locks": &locks{keys: keyRing{doubts: 8}}, "queues": newQueues(),
		"jobs": jobs{}, "groups": groups{}, "counters": counters{}, "messages": &messages{},
		"retries": &retries{}, "polls": &polls{}, "chains": chains{}}
	r := &Running{system: system, recorder: recorder, speed: speed, loads: map[string]load{}}
	for _, name := range names {
		l, w := known[name], r.newWorker(name, 0, clients.Timeout)
		if err := lab.Retry(systems.Patience, func() error { return l.prepare(w) }); err != nil {
			return nil, err
		}
		w.Close()
		r.loads[name] = l
		for number := range count {
			r.newWorker(name, number, clients.Timeout).start(&r.workers, l.work)
		}
	}
	return r, nil
}

// Stop tells the clients to end.
func (r *Running) Stop() { r.isOver.Store(true) }

// Finish ends the clients, and then reads all data. It returns the loads whose data could not be read.
func (r *Running) Finish() (unread map[string]bool) {
	r.Stop()
	r.workers.Wait()
	time.Sleep(time.Second) // requests that were given up may still be on their way
	results := map[string]chan error{}
	for name, l := range r.loads {
		result, l, w := make(chan error), l, r.newWorker(name, 0, clients.Timeout)
		results[name] = result
		go func() { result <- l.finish(w) }()
	}
	unread = map[string]bool{}
	for name, result := range results {
		if err := <-result; err != nil {
			r.recorder.AddFinding(history.Finding{Subject: name, Kind: "no final read", Detail: err.Error()})
			unread[name] = true
		}
	}
	return unread
}

func (r *Running) newWorker(load string, number int, timeout time.Duration) *worker {
	return &worker{r.system.Client(number, timeout), r, load, number}
}

// twin is a second client that connects in the same way.
func (w *worker) twin(timeout time.Duration) *worker {
	return w.run.newWorker(w.load, w.number+Clients, timeout)
}

func (w *worker) start(group *sync.WaitGroup, work func(*worker)) {
	group.Go(func() {
		defer w.Close()
		work(w)
	})
}

// rests pauses for so many milliseconds on average, and says whether the run goes on.
func (w *worker) rests(ms int) bool {
	time.Sleep(time.Duration(rand.Intn(2*ms)) * time.Millisecond / time.Duration(w.run.speed))
	return !w.run.isOver.Load()
}

func (w *worker) newValue() int { return int(w.run.values.Add(1)) }

func (w *worker) redis() *clients.Redis { return w.Client.(*clients.Redis) }

func (w *worker) do(op history.Op, request func(*history.Op) error) history.Op {
	op.Load, op.Client, op.Route = w.load, w.number, w.Route()
	return w.run.recorder.Do(op, func(op *history.Op) error {
		err := request(op)
		op.Connection = w.Connection()
		return err
	})
}

// final reads each key, and tries until it has an answer.
func (w *worker) final(keys []string, request func(*history.Op) error) error {
	for _, key := range keys {
		err := lab.Retry(15*time.Second, func() error {
			if op := w.do(history.Op{Kind: history.Final, Key: key}, request); op.Outcome != history.OK {
				return errors.New(op.Error)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *worker) get(op *history.Op) (err error) {
	op.Seen, err = w.Get(op.Key)
	return err
}

// keyRing moves on to a new key after usesMax operations, so that Porcupine's searches stay short. An unknown outcome makes
// a search much longer, so it counts for many. A key stays in use while nothing can be done, so it spans faults.
type keyRing struct {
	used   atomic.Int64
	doubts int64 // so many unknown outcomes use a key up
}

const usesMax = 240

func (k *keyRing) number() int { return int(k.used.Load() / usesMax) }

func (k *keyRing) current(w *worker) string { return fmt.Sprint(w.load, ":", k.number()) }

func (k *keyRing) note(op history.Op) history.Op {
	k.used.Add(map[history.Outcome]int64{history.OK: 1, history.Unknown: usesMax / k.doubts}[op.Outcome])
	return op
}

func (k *keyRing) all(w *worker) []string { return numbered(w.load+":", k.number()+1) }

func numbered(prefix string, count int) []string {
	keys := make([]string, count)
	for i := range keys {
		keys[i] = fmt.Sprint(prefix, i)
	}
	return keys
}
