package loads

import (
	"math/rand"
	"strconv"

	"report/history"
)

// bank moves money between accounts, and reads all balances at once.
type bank struct{}

const openingBalance = 20

var accounts = numbered("account:", 5)

func (bank) prepare(w *worker) error {
	for _, account := range accounts {
		if err := w.Set(account, strconv.Itoa(openingBalance)); err != nil {
			return err
		}
	}
	return nil
}

func (w *worker) readBalances(op *history.Op) (err error) {
	op.Expected = openingBalance * len(accounts)
	op.List, err = w.Balances(accounts)
	return err
}

func (bank) work(w *worker) {
	for w.rests(400) {
		pair := rand.Perm(len(accounts))[:2]
		w.do(history.Op{Kind: "transfer", List: pair, Value: 1 + rand.Intn(openingBalance)}, func(op *history.Op) error {
			return w.Transfer(accounts[pair[0]], accounts[pair[1]], op.Value)
		})
		w.do(history.Op{Kind: "read"}, w.readBalances)
	}
}

func (bank) finish(w *worker) error { return w.final([]string{""}, w.readBalances) }
