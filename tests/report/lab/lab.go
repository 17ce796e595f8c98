// Package lab makes machines that can fail. Each has a network namespace, a disk and a wall clock of its own.
// It knows nothing of what runs on them. If the lab itself cannot do something, it panics.
package lab

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// Lab is the machines of one run.
type Lab struct {
	Network *Network
	Clients *Machine // where this process is
	Nodes   []*Machine
}

// Check says why this machine cannot hold a lab.
func Check() error {
	if os.Geteuid() != 0 {
		return errors.New("it needs root, to make namespaces and to mount disks")
	}
	for _, device := range []string{"/dev/net/tun", "/dev/loop-control"} {
		if _, err := os.Stat(device); err != nil {
			return fmt.Errorf("it needs %s; in a container, use --privileged and -v /dev:/dev", device)
		}
	}
	return nil
}

// RunIsolated gives a command its own network, mounts and processes. However it ends, the kernel removes all of them.
func RunIsolated(command *exec.Cmd) error {
	lifeline, err := command.StdinPipe() // see New
	Must(err)
	defer lifeline.Close()
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:   syscall.CLONE_NEWNET | syscall.CLONE_NEWPID,
		Unshareflags: syscall.CLONE_NEWNS,
	}
	return command.Run()
}

// New is for a process that was started with RunIsolated. Logs go into the folder.
func New(folder string, size int, clockLibrary string) *Lab {
	if os.Getpid() != 1 {
		panic("a lab needs namespaces of its own")
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // until the parent is gone
		os.Exit(1)
	}()
	scratch := filepath.Join(folder, "machines")
	Must(os.Mkdir(scratch, 0o700))
	Must(syscall.Mount("tmpfs", scratch, "tmpfs", 0, ""))
	Must(syscall.Mount("proc", "/proc", "proc", 0, ""))
	var machines []*Machine
	for number := 0; number <= size; number++ {
		machines = append(machines, newMachine(number, scratch, folder, clockLibrary))
	}
	return &Lab{Network: newNetwork(machines), Clients: machines[0], Nodes: machines[1:]}
}

// Retry returns nil as soon as try does, or else its last error.
func Retry(patience time.Duration, try func() error) error {
	for end := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(end) {
			return err
		}
	}
}

// Must is for errors of the test itself.
func Must(err error) {
	if err != nil {
		panic(err)
	}
}

// Output runs a program that must succeed.
func Output(words ...string) string {
	output, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		panic(fmt.Sprintf("%v: %v: %s", words, err, output))
	}
	return string(output)
}
