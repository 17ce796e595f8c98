package clients

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"report/history"
)

// Object is a request to etcd, or a part of one.
type Object map[string]any

// Etcd uses the JSON form of etcd's API, at one member. Its reads are linearizable, which is the default.
type Etcd struct {
	address string
	http    http.Client
}

func NewEtcd(address string, timeout time.Duration) *Etcd {
	dialer := net.Dialer{Timeout: connectTimeout}
	return &Etcd{address, http.Client{Timeout: timeout, Transport: &http.Transport{DialContext: dialer.DialContext}}}
}

func (c *Etcd) Route() string { return "member" }

func (c *Etcd) Connection() int { return 0 }

func (c *Etcd) Close() { c.http.CloseIdleConnections() }

// Call takes each error for an unknown outcome, unless no connection was made.
func (c *Etcd) Call(path string, request Object, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	response, err := c.http.Post("http://"+c.address+"/v3/"+path, "application/json", bytes.NewReader(body))
	if cause := (*net.OpError)(nil); errors.As(err, &cause) && cause.Op == "dial" {
		return notDone(err)
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return errors.New(string(body))
	}
	return json.Unmarshal(body, reply)
}

func get(key string) Object { return Object{"request_range": Object{"key": []byte(key)}} }

func put(key string, value any, lease string) Object {
	return Object{"request_put": Object{"key": []byte(key), "value": []byte(fmt.Sprint(value)), "lease": lease}}
}

const noLease = "0"

// holds compares a key's value. The empty text stands for an absent key.
func holds(key, value string) Object {
	if value == "" {
		return Object{"key": []byte(key), "target": "CREATE", "create_revision": 0}
	}
	return Object{"key": []byte(key), "target": "VALUE", "value": []byte(value)}
}

// transact reads the keys. If the conditions hold, it then makes the changes.
func (c *Etcd) transact(keys []string, conditions []Object, changes ...Object) (values []string, isDone bool, err error) {
	var reads []Object
	for _, key := range keys {
		reads = append(reads, get(key))
	}
	var reply struct {
		Succeeded bool
		Responses []struct {
			Range struct{ Kvs []struct{ Value []byte } } `json:"response_range"`
		}
	}
	err = c.Call("kv/txn", Object{"compare": conditions, "success": append(reads, changes...), "failure": reads}, &reply)
	values = make([]string, len(keys))
	for i := 0; err == nil && i < len(keys); i++ {
		for _, found := range reply.Responses[i].Range.Kvs {
			values[i] = string(found.Value)
		}
	}
	return values, reply.Succeeded, err
}

// numbers reads an absent key as 0, and a damaged value as -1.
func numbers(texts []string) []int {
	result := make([]int, len(texts))
	for i, text := range texts {
		var err error
		if result[i], err = strconv.Atoi("0" + text); err != nil {
			result[i] = -1
		}
	}
	return result
}

func (c *Etcd) changeIf(key string, expected int, change Object) (int, error) {
	values, _, err := c.transact([]string{key}, []Object{holds(key, strings.TrimPrefix(strconv.Itoa(expected), "0"))}, change)
	return numbers(values)[0], err
}

// update reads the keys, and stores what `change` makes of them, unless somebody else was faster.
func (c *Etcd) update(keys []string, change func(values map[string]string)) error {
	read, _, err := c.transact(keys, nil)
	if err != nil {
		return notDone(err)
	}
	before, after := map[string]string{}, map[string]string{}
	for i, key := range keys {
		before[key], after[key] = read[i], read[i]
	}
	change(after)
	var conditions, changes []Object
	for key, value := range before {
		conditions = append(conditions, holds(key, value))
		if after[key] != value {
			changes = append(changes, put(key, after[key], noLease))
		}
	}
	if changes == nil {
		return nil
	}
	_, isDone, err := c.transact(nil, conditions, changes...)
	if err == nil && !isDone {
		return errConflict
	}
	return err
}

func (c *Etcd) Get(key string) (int, error) {
	values, err := c.Balances([]string{key})
	return values[0], err
}

func (c *Etcd) Set(key, value string) error {
	_, _, err := c.transact(nil, nil, put(key, value, noLease))
	return err
}

func (c *Etcd) CompareAndSet(key string, expected, value int) (int, error) {
	return c.changeIf(key, expected, put(key, value, noLease))
}

func (c *Etcd) Lock(key string, token int, duration time.Duration) (int, error) {
	var lease struct{ ID string }
	if err := c.Call("lease/grant", Object{"TTL": duration.Seconds()}, &lease); err != nil {
		return 0, notDone(err)
	}
	return c.changeIf(key, 0, put(key, token, lease.ID))
}

func (c *Etcd) Unlock(key string, token int) (int, error) {
	return c.changeIf(key, token, Object{"request_delete_range": Object{"key": []byte(key)}})
}

func (c *Etcd) Balances(accounts []string) ([]int, error) {
	values, _, err := c.transact(accounts, nil)
	return numbers(values), err
}

func (c *Etcd) Transfer(from, to string, amount int) error {
	return c.update([]string{from, to}, func(values map[string]string) {
		if balances := numbers([]string{values[from], values[to]}); balances[0] >= amount {
			values[from], values[to] = strconv.Itoa(balances[0]-amount), strconv.Itoa(balances[1]+amount)
		}
	})
}

// Transact keeps each list in one value.
func (c *Etcd) Transact(steps []history.Step) error {
	var keys []string
	for _, step := range steps {
		keys = append(keys, listKey(step))
	}
	return c.update(keys, func(values map[string]string) {
		for i, step := range steps {
			if step.Value == 0 {
				steps[i].List = numbers(strings.Fields(values[keys[i]]))
			} else {
				values[keys[i]] += fmt.Sprint(" ", step.Value)
			}
		}
	})
}
