package lab

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
)

const firstHost = 10

// Machine runs processes, which it knows by name. Only one goroutine at a time may start or end them.
type Machine struct {
	Number    int    // 0 for the clients' machine
	Folder    string // for files that no fault touches
	Disk      *Disk  // nil on the clients' machine
	Crashes   []string
	MayExit   bool // an exit code is no crash now
	IsDamaged bool // ... and neither is a signal

	logs        string
	environment []string
	clock       *os.File
	calls       chan func()
	processes   map[string]*process
	isOff       atomic.Bool
}

type process struct {
	command *exec.Cmd
	ended   chan struct{}
}

func newMachine(number int, scratch, logs, clockLibrary string) *Machine {
	m := &Machine{Number: number, Folder: filepath.Join(scratch, fmt.Sprint(number)), logs: logs,
		calls: make(chan func()), processes: map[string]*process{}}
	Must(os.Mkdir(m.Folder, 0o700))
	var err error
	m.clock, err = os.Create(filepath.Join(m.Folder, "clock"))
	Must(err)
	Must(os.Symlink(clockLibrary, filepath.Join(m.Folder, "clock.so"))) // LD_PRELOAD takes no path with a blank
	m.environment = []string{"PATH=" + os.Getenv("PATH"), "LD_PRELOAD=./clock.so", "CLOCK_OFFSET=clock"}
	m.checkClock()
	if number > 0 {
		m.Disk = newDisk(m.Folder)
	}
	go func() {
		runtime.LockOSThread() // a namespace belongs to a thread, and to the processes that it starts
		if number > 0 {
			Must(syscall.Unshare(syscall.CLONE_NEWNET))
		}
		for call := range m.calls {
			call()
		}
	}()
	return m
}

func (m *Machine) inside(call func()) {
	done := make(chan struct{})
	m.calls <- func() { call(); close(done) }
	<-done
}

func (m *Machine) Host() string { return fmt.Sprint("10.0.0.", firstHost+m.Number) }

func (m *Machine) Address(port int) string { return fmt.Sprint(m.Host(), ":", port) }

// SetClock makes the wall clock wrong by whole seconds, for programs that read it through the C library.
func (m *Machine) SetClock(offset time.Duration) {
	_, err := m.clock.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(offset/time.Second)), 0)
	Must(err)
}

func (m *Machine) checkClock() {
	m.SetClock(time.Until(time.Date(2000, 6, 1, 0, 0, 0, 0, time.UTC)))
	defer m.SetClock(0)
	date := exec.Command("date", "+%Y")
	date.Dir, date.Env = m.Folder, m.environment
	if output, _ := date.CombinedOutput(); string(output) != "2000\n" {
		panic("the clock cannot be set: " + string(output))
	}
}

// IsRunning also notes a crash.
func (m *Machine) IsRunning(name string) bool {
	p := m.processes[name]
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		m.forget(name, false)
		return false
	default:
		return true
	}
}

func (m *Machine) forget(name string, isExpected bool) {
	state := m.processes[name].command.ProcessState
	if !isExpected && !m.IsDamaged && !(m.MayExit && state.Exited()) {
		m.Crashes = append(m.Crashes, fmt.Sprintf("%s on machine %d: %v", name, m.Number, state))
	}
	delete(m.processes, name)
}

// Start does nothing if a process of that name runs.
func (m *Machine) Start(name string, words ...string) {
	if m.IsRunning(name) {
		return
	}
	log, err := os.OpenFile(filepath.Join(m.logs, fmt.Sprintf("%d-%s.log", m.Number, name)), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	Must(err)
	defer log.Close()
	p := &process{exec.Command(words[0], words[1:]...), make(chan struct{})}
	p.command.Dir, p.command.Env, p.command.Stdout, p.command.Stderr = m.Folder, m.environment, log, log
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	m.inside(func() { Must(p.command.Start()) })
	m.processes[name] = p
	go func() {
		_ = p.command.Wait() // ProcessState has the reason
		close(p.ended)
	}()
}

// Signal reaches all processes of the machine, and their children.
func (m *Machine) Signal(signal syscall.Signal) {
	for _, p := range m.processes {
		_ = syscall.Kill(-p.command.Process.Pid, signal) // it may have just ended
	}
}

// Stop signals all processes, and waits for their end. One that has to be killed after all counts as a crash.
func (m *Machine) Stop(signal syscall.Signal) {
	m.Signal(signal)
	for name, p := range m.processes {
		select {
		case <-p.ended:
		case <-time.After(30 * time.Second):
			m.Signal(syscall.SIGKILL)
			<-p.ended
		}
		state := p.command.ProcessState
		m.forget(name, state.Success() || state.Sys().(syscall.WaitStatus).Signal() == signal)
	}
}

// PowerOff ends the machines at the same moment. No peer is told, and what was not synced is gone.
func PowerOff(machines ...*Machine) {
	for _, m := range machines {
		m.isOff.Store(true)
	}
	for _, m := range machines {
		m.Signal(syscall.SIGKILL)
	}
	for _, m := range machines {
		m.Disk.shutDown()
	}
	for _, m := range machines {
		m.Stop(syscall.SIGKILL)
	}
}

// PowerOn starts no process.
func (m *Machine) PowerOn() {
	m.Disk.mountAgain()
	m.isOff.Store(false)
}
