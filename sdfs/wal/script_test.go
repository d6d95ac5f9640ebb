package wal

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/scripts"
)

var rewrite = flag.Bool("rewrite", false, "write down what the scripts of testdata give now")

// TestScripts runs the scripts in testdata, which use abbreviated log file names.
func TestScripts(t *testing.T) {
	scripts.Test(t, *rewrite, func(w *scripts.World) scripts.Player {
		if err := errors.Join(w.Disk.Mkdir("log"), w.Disk.SyncDir("")); err != nil {
			t.Fatal(err)
		}
		return &player{World: w}
	})
}

// player runs script commands against a log.
type player struct {
	*scripts.World
	log    *Log
	memory journal
}

// journal is a state machine that records all entries. It rejects entry 255, and any snapshot that
// contains it.
type journal struct{ entries []byte }

func (j *journal) Restore(r io.Reader) error {
	var err error
	if j.entries, err = io.ReadAll(r); err == nil && bytes.Contains(j.entries, []byte{255}) {
		err = errors.New("255 is no entry")
	}
	return err
}

func (j *journal) Apply(_ uint64, payload []byte) error {
	if len(payload) == 0 {
		payload = []byte{0}
	}
	if payload[0] == 255 {
		return errors.New("255 is no entry")
	}
	j.entries = append(j.entries, payload[0])
	return nil
}

// String lists the entries, abbreviating consecutive ones as ranges.
func (j *journal) String() string {
	var out []string
	for i, e := range j.entries {
		if i > 0 && e == j.entries[i-1]+1 {
			before, _, _ := strings.Cut(out[len(out)-1], "-")
			out[len(out)-1] = fmt.Sprintf("%s-%d", before, e)
			continue
		}
		out = append(out, fmt.Sprint(e))
	}
	return strings.Join(out, " ")
}

func (p *player) Short(text string) string { return text }

func (p *player) File(short string) string { return scripts.LongName("log/" + short) }

func (p *player) End() {
	if p.log != nil {
		_ = p.log.Close(false) // the disk may have failed
	}
}

func (p *player) State() [][2]string {
	if p.log == nil {
		return nil
	}
	failed := ""
	if err := p.log.Err(); err != nil {
		failed = err.Error()
	}
	return [][2]string{
		{"log", fmt.Sprintf("%d entries, %d bytes, snapshot of %d",
			p.log.Last(), p.log.Bytes(), p.log.SnapshotBytes())},
		{"writing fails", failed},
	}
}

func (p *player) Run(verb string, args []string, say scripts.Say) error {
	opts, l := Options{FS: p.Disk, Dir: "log", FileBytes: 300}, p.log
	if l == nil && !slices.Contains([]string{
		"create", "open", "open-with-long-files", "inspect", "forge", "header", "kill", "cut-power",
	}, verb) {
		return errors.New("no log is open")
	}
	switch verb {
	case "create":
		return Create(opts)
	case "open", "open-with-long-files":
		p.memory = journal{}
		if verb != "open" {
			opts.FileBytes = 0
		}
		l, err := Open(p.Context, opts, &p.memory)
		say("read %v", &p.memory)
		if err != nil {
			return err
		}
		p.log = l
		say("closed in order: %t, damage of the mark: %v", l.WasClean(), l.MarkDamage())
	case "close", "leave":
		p.log = nil
		return l.Close(verb == "close")
	case "kill", "cut-power":
		left := p.Disk.Restart(verb == "kill", 0)
		p.End()
		p.log, p.Disk = nil, left
	case "append": // argument: number of entries, appended one at a time
		for range scripts.Number(args[0]) {
			if err := l.Append(bytes.Repeat([]byte{byte(l.Last() + 1)}, 40)); err != nil {
				return err
			}
		}
	case "append-group": // arguments: the size of each entry
		var group [][]byte
		for i, size := range args {
			group = append(group, append([]byte{byte(int(l.Last()) + i + 1)},
				make([]byte, scripts.Number(size))...)[:scripts.Number(size)])
		}
		return l.Append(group...)
	case "append-odd":
		return l.Append([]byte{255})
	case "snapshot", "snapshot-odd": // argument: index of the last entry covered
		index := scripts.Number(args[0])
		return l.Snapshot(uint64(index), func(w io.Writer) error {
			var all []byte
			for n := range index {
				all = append(all, byte(n+1))
			}
			if verb == "snapshot-odd" {
				all[0] = 255
			}
			_, err := w.Write(all)
			return err
		})
	case "snapshot-large": // a snapshot that spans several frames
		return l.Snapshot(l.Last(), func(w io.Writer) error {
			_, err := w.Write(make([]byte, 2*frameSize+10))
			return err
		})
	case "snapshot-fails":
		return l.Snapshot(uint64(scripts.Number(args[0])), func(io.Writer) error {
			return errors.New("there is no state")
		})
	case "check":
		faults, size, err := l.Check(p.Context)
		for _, e := range faults {
			say("fault: %v", e)
		}
		say("%d bytes are checked", size)
		return err
	case "inspect":
		p.memory = journal{}
		in, err := InspectLog(p.Context, opts, &p.memory)
		for _, e := range in.Faults {
			say("fault: %v", e)
		}
		say("read %v, closed in order: %t, %d bytes", &p.memory, in.Clean, in.Bytes)
		return err
	case "forge": // append a raw record; arguments: file, index and durable index
		f, err := p.Disk.OpenWrite(p.File(args[0]))
		if err != nil {
			return err
		}
		size, err := f.Size()
		if err != nil {
			return err
		}
		index := scripts.Number(args[1])
		_, err = f.WriteAt(appendRecord(nil, record{
			index: uint64(index), durable: uint64(scripts.Number(args[2])), payload: []byte{byte(index)},
		}), size)
		return errors.Join(err, f.Close())
	case "header": // overwrite a header; arguments: file, "log" or "snapshot", and index
		f, err := p.Disk.OpenWrite(p.File(args[0]))
		if err != nil {
			return err
		}
		magic := map[string]string{"log": fileMagic, "snapshot": snapMagic}[args[1]]
		_, err = f.WriteAt(appendFileHeader(nil, magic, uint64(scripts.Number(args[2]))), 0)
		return errors.Join(err, f.Close())
	case "room":
		p.Disk.SetCapacity(p.Disk.Used() + int64(scripts.Number(args[0])))
	default:
		p.T.Fatalf("unknown command %q", verb)
	}
	return nil
}
