package sdfs

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/scripts"
)

var rewrite = flag.Bool("rewrite", false, "write down what the scripts of testdata give now")

// TestScripts runs the scripts in testdata. Block IDs are random, so they appear as # in the
// scripts.
func TestScripts(t *testing.T) {
	scripts.Test(t, *rewrite, func(w *scripts.World) scripts.Player { return newPlayer(w) })
}

// player runs script commands against a store. Commands prefixed with "source" apply to a second
// store on a separate disk. The first store may be a backup of the second.
type player struct {
	*scripts.World
	store  *EmbeddedStore
	want   contents
	open   map[string]*File
	source *player
}

func newPlayer(w *scripts.World) *player {
	return &player{World: w, want: contents{}, open: map[string]*File{}}
}

var randomID = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

func (p *player) Short(text string) string { return randomID.ReplaceAllString(text, "#") }

func (p *player) File(short string) string {
	if dir, ok := strings.CutSuffix(short, "/#"); ok { // the path refers to the only block file in the directory
		for _, name := range p.Disk.Files() {
			if strings.HasPrefix(name, dir+"/") {
				return name
			}
		}
	}
	return scripts.LongName(short)
}

func (p *player) End() {
	for _, f := range p.open {
		_ = f.Close() // may already be closed
	}
	if p.store != nil {
		_ = p.store.Close() // the disk may have failed
	}
	if p.source != nil {
		p.source.End()
	}
}

func (p *player) State() [][2]string {
	if p.store == nil {
		return nil
	}
	u, failed := p.store.Usage(), ""
	if err := p.store.local.failure(); err != nil {
		failed = err.Error()
	}
	return [][2]string{
		{"usage", fmt.Sprintf("%d files with %d bytes in %d blocks, disk %d, dead %d, log %d, trash %d, memory %d, cache %d",
			u.Files, u.LogicalBytes, u.Blocks, u.DiskBytes, u.DeadBytes, u.LogBytes, u.TrashBytes, u.MemoryBytes,
			u.CacheBytes)},
		{"writing fails", failed},
	}
}

func (p *player) config() Config {
	cfg := tiny(p.Disk)
	cfg.OnEvent = func(e Event) { p.Event("%s: %v", e.What, e.Err) }
	return cfg
}

func (p *player) Run(verb string, args []string, say scripts.Say) error {
	ctx, s := p.Context, p.store
	if s == nil && !slices.Contains([]string{
		"open", "check-folder", "kill", "cut-power", "source", "backup", "restore", "room",
	}, verb) {
		return errors.New("no store is open")
	}
	switch verb {
	case "source":
		if p.source == nil {
			p.source = newPlayer(&scripts.World{T: p.T, Disk: disks.New(), Context: ctx})
		}
		if args[0] == "flip" {
			return p.source.Disk.FlipBit(p.source.File(args[1]), int64(scripts.Number(args[2]))*8)
		}
		return p.source.Run(args[0], args[1:], say)
	case "open":
		s, err := Open(ctx, p.config())
		if err != nil {
			return err
		}
		p.store = s
	case "close":
		p.store = nil
		return s.Close()
	case "kill", "cut-power":
		left := p.Disk.Restart(verb == "kill", 0)
		p.End()
		p.store, p.Disk = nil, left
	case "put", "put-new", "extend": // arguments: a length and file names; one writer per file
		var writers []*Writer
		mode := map[string]Mode{"put": Replace, "put-new": MustNotExist, "extend": Append}[verb]
		for _, name := range args[1:] {
			w, err := write(ctx, s, name, text(name, scripts.Number(args[0])), mode)
			if err != nil {
				return err
			}
			writers = append(writers, w)
		}
		if err := s.Commit(ctx, writers...); err != nil {
			return err
		}
		for _, name := range args[1:] {
			if verb != "extend" {
				p.want[name] = ""
			}
			p.want[name] += text(name, scripts.Number(args[0]))
		}
	case "append":
		data := text(args[1], scripts.Number(args[0]))
		if err := s.Append(ctx, args[1], []byte(data)); err != nil {
			return err
		}
		p.want[args[1]] += data
	case "remove-files":
		return s.Remove(ctx, args...)
	case "rename":
		if err := s.Rename(ctx, args[0], args[1]); err != nil {
			return err
		}
		p.want[args[1]] = p.want[args[0]]
	case "merge":
		return s.Merge(ctx, args[0])
	case "put-late": // create a file whose name another writer takes before the commit
		w, err := write(ctx, s, args[1], text(args[1], scripts.Number(args[0])), MustNotExist)
		if err != nil {
			return err
		}
		return errors.Join(s.Append(ctx, args[1], nil), w.Commit(ctx))
	case "hold": // arguments: a file name and a name for the reader
		f, err := s.OpenFile(ctx, args[0])
		if err != nil {
			return err
		}
		p.open[args[1]] = f
	case "let-go":
		return p.open[args[0]].Close()
	case "list":
		list, err := s.List(ctx, strings.Join(args, " "))
		for _, f := range list {
			say("%s: file %d, generation %d, version %d, %d bytes in %d blocks",
				f.Name, f.ID, f.Generation, f.Version, f.Size, f.Blocks)
		}
		return err
	case "read":
		got, err := readAllFiles(s)
		for name, content := range got {
			if content != p.want[name] {
				say("%s has %d other bytes than were written", name, len(content))
			}
		}
		return err
	case "check", "check-folder":
		var r Report
		var err error
		if verb == "check" {
			r, err = s.Check(ctx, nil)
		} else {
			r, err = CheckDir(ctx, p.config())
		}
		for _, f := range r.Faults {
			say("fault: %v", f)
		}
		say("%d files with %d blocks, %d bytes are checked, orphans: %v", r.Files, r.Blocks, r.Bytes, r.Orphans)
		return err
	case "backup": // back up the source; the arguments are options
		r, err := Backup(ctx, p.source.store.Store, p.config(), BackupOptions{
			Replace: slices.Contains(args, "replace"), Check: slices.Contains(args, "check"),
		})
		p.want = maps.Clone(p.source.want)
		say("%d files, %d bytes, %d copied, damaged: %v", r.Files, r.Bytes, r.Copied, r.Damaged)
		return err
	case "restore": // restore into the source
		r, err := p.source.store.Restore(ctx, s.Store, RestoreOptions{Pattern: strings.Join(args, " ")})
		if err == nil {
			maps.Copy(p.source.want, p.want)
		}
		say("%d files, %d unchanged, damaged: %v", r.Files, r.Unchanged, r.Damaged)
		return err
	case "room":
		p.Disk.SetCapacity(p.Disk.Used() + int64(scripts.Number(args[0])))
	default:
		p.T.Fatalf("unknown command %q", verb)
	}
	return nil
}
