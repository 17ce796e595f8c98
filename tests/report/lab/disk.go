package lab

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	diskBytes  = 1 << 30
	blockBytes = 4096
)

// Disk is an ext4 filesystem on a loop device.
type Disk struct {
	Data   string // the server's folder
	root   string
	device *os.File
}

func newDisk(folder string) *Disk {
	d := &Disk{root: filepath.Join(folder, "disk"), Data: filepath.Join(folder, "disk", "data")}
	image := filepath.Join(folder, "image")
	Must(os.WriteFile(image, nil, 0o600))
	Must(os.Truncate(image, diskBytes))
	Output("mkfs.ext4", "-q", "-m", "0", "-N", "1024", "-J", "size=8", image)
	var err error
	d.device, err = os.Open(strings.TrimSpace(Output("losetup", "--find", "--show", image)))
	Must(err)
	Output("losetup", "--detach", d.device.Name()) // it is open, so this takes effect when we end
	Must(os.Mkdir(d.root, 0o700))
	d.mount()
	d.Wipe()
	return d
}

func (d *Disk) mount() { Must(unix.Mount(d.device.Name(), d.root, "ext4", 0, "")) }

func (d *Disk) mountAgain() {
	Must(Retry(30*time.Second, func() error { return unix.Unmount(d.root, 0) }))
	d.mount()
}

func (d *Disk) control(call func(root int) error) {
	root, err := os.Open(d.root)
	Must(err)
	defer root.Close()
	Must(call(int(root.Fd())))
}

// shutDown stops the filesystem without writing its journal or its cached pages, as xfstests does for a power cut.
func (d *Disk) shutDown() {
	const ext4Shutdown, noLogFlush = 0x8004587d, 2
	d.control(func(root int) error { return unix.IoctlSetPointerInt(root, ext4Shutdown, noLogFlush) })
}

// Wipe leaves an empty folder for the server.
func (d *Disk) Wipe() {
	Must(os.RemoveAll(d.Data))
	Must(os.Mkdir(d.Data, 0o700))
	d.control(unix.Syncfs)
}

// Fill takes all free space, until the returned function is called.
func (d *Disk) Fill() (free func()) {
	file, err := os.Create(filepath.Join(d.root, "filler"))
	Must(err)
	Must(os.Remove(file.Name()))
	if err := unix.Fallocate(int(file.Fd()), 0, 0, diskBytes); !errors.Is(err, unix.ENOSPC) {
		panic(err)
	}
	return func() {
		Must(file.Close())
		d.control(unix.Syncfs)
	}
}

// Damage picks one of the server's files. It flips bits there, zeroes a block, or cuts off the end. No process may run.
func (d *Disk) Damage(random *rand.Rand) {
	var paths []string
	Must(filepath.Walk(d.Data, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() && !strings.HasPrefix(info.Name(), "lock") {
			paths = append(paths, path)
		}
		return err
	}))
	for _, i := range random.Perm(len(paths)) {
		content, err := os.ReadFile(paths[i])
		Must(err)
		used := len(bytes.TrimRight(content, "\x00"))
		if used == 0 {
			continue
		}
		switch at := random.Intn(1+(used-1)/blockBytes) * blockBytes; random.Intn(4) {
		case 0:
			content = content[:at]
		case 1:
			copy(content[at:], make([]byte, blockBytes))
		default:
			for flips := 0; flips < 8+used/blockBytes/8; flips++ {
				content[random.Intn(used)] ^= 1 << random.Intn(8)
			}
		}
		Must(os.WriteFile(paths[i], content, 0o600))
		return
	}
	panic("no file has data to damage")
}
