package queryjobs

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// detachFiles finishes the files that the part's sinks wrote. It returns their blocks, and a
// message for the gateway that describes the files.
func (p *part) detachFiles(opener Opener) ([]namespace.Block, *api.PartOver, error) {
	over := &api.PartOver{}
	writers := opener.TakeWriters()
	if len(writers) == 0 {
		return nil, over, nil
	}
	list, err := p.worker.cfg.Store.FinishWriters(p.ctx, writers...)
	if err != nil {
		return nil, nil, err
	}
	var all []namespace.Block
	for _, w := range list {
		all = append(all, w.Entry.Blocks...)
	}
	for _, w := range list {
		staged, err := p.worker.cfg.Backend.WrittenBlocks(w.Entry.Blocks)
		if err != nil {
			return all, nil, err
		}
		file := &api.WrittenFile{
			Place: w.Position, Folder: w.Folder.Name, Mode: api.WriteMode(w.Folder.Mode), Spare: w.Placeholder,
		}
		for _, s := range staged {
			file.Blocks = append(file.Blocks, &api.StagedBlock{
				Staged: files.EncodeStaged(s.Block, s.Holders), Lease: s.Head.Lease, Index: s.Head.Index,
			})
		}
		if file.Entry, err = namespace.Encode(w.Entry); err != nil {
			return all, nil, err
		}
		over.Files = append(over.Files, file)
	}
	return all, over, nil
}

// releaseBlocks releases a part's blocks in the background. The blocks are kept if the attempt was
// committed, and freed otherwise.
func (p *part) releaseBlocks(list []namespace.Block) {
	if len(list) == 0 {
		return
	}
	ids := make([]namespace.BlockID, len(list))
	for i, b := range list {
		ids[i] = b.ID
	}
	p.worker.running.Go(func() {
		if p.isCommitted() {
			p.worker.cfg.Backend.ReleaseNamed(ids)
		} else {
			p.worker.cfg.Backend.Free(ids)
		}
	})
}

// commitWait is how long a finished part waits for the local log to catch up with the gateway's.
const commitWait = 500 * time.Millisecond

// isCommitted reports whether this part's files were committed. It waits up to commitWait for the
// outcome to appear in the log.
func (p *part) isCommitted() bool {
	late := time.After(commitWait)
	for {
		s, changed := p.worker.cfg.Log.Watch()
		if _, err := checkCurrentAttempt(s, p.job, p.attempt); err != nil {
			j, ok := s.Job(p.job)
			return ok && j.Status == state.Done && j.Attempt == p.attempt
		}
		select {
		case <-changed:
		case <-late:
			return false
		}
	}
}

// maxCommits limits the number of attempts to commit when concurrent writers keep changing the
// target directory. Each retry means that another writer succeeded.
const maxCommits = 30

// isDirChanged reports whether a commit was rejected because the files in a target directory
// changed after the commit was prepared.
func isDirChanged(list []sdfs.WriterOutput, err error) bool {
	var refused *namespace.Refusal
	if !errors.As(err, &refused) || !slices.Contains([]error{
		namespace.ErrExists, namespace.ErrNotFound, namespace.ErrConflict,
	}, refused.Reason) {
		return false
	}
	return slices.ContainsFunc(list, func(w sdfs.WriterOutput) bool {
		return w.Folder.Name != "" && strings.HasPrefix(refused.Name, w.Folder.Name)
	})
}

// adoptBlocks allows this server's store to commit the blocks that the parts wrote. The parts still
// own the blocks. The caller must call the returned disown function, whether or not the commit
// succeeds.
func adoptBlocks(b *files.Backend, list []*api.WrittenFile) (all []sdfs.WriterOutput, disown func(), err error) {
	var ids []namespace.BlockID
	disown = func() { b.ForgetAdopted(ids) }
	for _, f := range list {
		w := sdfs.WriterOutput{
			Position: f.GetPlace(), Placeholder: f.GetSpare(),
			Folder: sdfs.Folder{Name: f.GetFolder(), Mode: sdfs.Mode(f.GetMode())},
		}
		if w.Entry, err = namespace.Decode(f.GetEntry()); err != nil {
			return nil, disown, err
		}
		for _, m := range f.GetBlocks() {
			blk, err := blocks.DecodeBlock(m.GetStaged().GetBlock())
			if err != nil {
				return nil, disown, err
			}
			holders, err := blocks.DecodeHolders(m.GetStaged().GetHolders())
			if err != nil {
				return nil, disown, err
			}
			b.AdoptBlock(files.WrittenBlock{
				Block: blk, Head: blocks.WriteHeader{Lease: m.GetLease(), Index: m.GetIndex()}, Holders: holders,
			})
			ids = append(ids, blk.ID)
		}
		all = append(all, w)
	}
	return all, disown, nil
}
