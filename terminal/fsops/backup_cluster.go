package fsops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs"
)

// clusterBackupName is the file in a backup that holds the cluster's settings, tokens and jobs.
const clusterBackupName = "cluster.json"

const clusterBackupFormat = 1

// maxClusterBackup limits the size of cluster.json. The queries of all jobs total at most 32 MB.
const maxClusterBackup = 128 << 20

// clusterBackup is the content of cluster.json.
type clusterBackup struct {
	Format   int               `json:"format"`
	Made     time.Time         `json:"made"`
	Settings map[string]string `json:"settings,omitempty"`
	Tokens   []savedToken      `json:"tokens,omitempty"`
	Jobs     []savedJob        `json:"jobs,omitempty"`
}

type savedToken struct {
	Name string `json:"name"`
	Role string `json:"role"`
	Hash []byte `json:"hash"` // hash of the secret; servers never store the secret itself
}

type savedJob struct {
	ID       uint64            `json:"id"`
	Name     string            `json:"name"`
	Text     string            `json:"text"`
	Params   map[string]string `json:"params,omitempty"`
	Settings map[string]string `json:"settings,omitempty"`
	Paused   bool              `json:"paused,omitempty"`
	// WithoutAdmin prevents a job that was created by a user with the write role from gaining the
	// privileges of the admin who restores it.
	WithoutAdmin bool `json:"without_admin,omitempty"`
}

// saveCluster writes the cluster's settings, tokens and jobs to the backup directory. Only admins
// can read tokens. For other roles, saveCluster omits the tokens and reports that through the
// notice callback.
func saveCluster(ctx context.Context, c *client.Client, dir string, made time.Time, notice func(string)) error {
	saved := clusterBackup{Format: clusterBackupFormat, Made: made.UTC(), Settings: map[string]string{}}
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Settings{Settings: &api.Nothing{}}})
	if err != nil {
		return err
	}
	for _, s := range resp.GetSettings() {
		saved.Settings[s.GetName()] = s.GetValue()
	}
	resp, err = c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Tokens{Tokens: &api.Nothing{}}})
	if errors.Is(err, client.ErrDenied) {
		notice("tokens were not backed up: reading them requires the admin role")
	} else if err != nil {
		return err
	}
	for _, t := range resp.GetTokens() {
		saved.Tokens = append(saved.Tokens, savedToken{Name: t.GetName(), Role: t.GetRole(), Hash: t.GetHash()})
	}
	jobs := queryclient.ContinuousJobs{Client: c}
	list, err := jobs.List(ctx)
	if err != nil {
		return err
	}
	for _, j := range list.GetJobs() {
		full, _, err := jobs.Find(ctx, j.GetName())
		if errors.Is(err, state.ErrNoJob) {
			continue // the job was dropped after it was listed
		}
		if err != nil {
			return err
		}
		saved.Jobs = append(saved.Jobs, savedJob{
			ID: full.GetId(), Name: full.GetName(), Text: full.GetText(), Params: full.GetParams(),
			Settings: full.GetSettings(),
			Paused:   full.GetStatus() == "paused", WithoutAdmin: full.GetWithoutAdmin(),
		})
	}
	text, err := json.MarshalIndent(saved, "", "  ")
	if err != nil {
		return err
	}
	disk := vfs.OS(dir)
	if err := vfs.WriteFile(disk, clusterBackupName, append(text, '\n')); err != nil {
		return err
	}
	return errors.Join(os.Chmod(filepath.Join(dir, clusterBackupName), 0o600), disk.SyncDir(""))
}

// readClusterBackup reads cluster.json from a backup. It returns nil if the file does not exist, as
// in backups of the embedded store and backups from older versions.
func readClusterBackup(dir string) (*clusterBackup, error) {
	text, err := vfs.ReadFile(vfs.OS(dir), clusterBackupName, maxClusterBackup)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	saved := &clusterBackup{}
	if err == nil {
		err = json.Unmarshal(text, saved)
	}
	if err == nil && saved.Format != clusterBackupFormat {
		err = fmt.Errorf("format version %d is not supported; this version of rainsql reads version %d",
			saved.Format, clusterBackupFormat)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, clusterBackupName), err)
	}
	return saved, nil
}

// describe returns a summary of the number of settings, tokens and jobs in b.
func (b *clusterBackup) describe() string {
	return fmt.Sprintf("%s, %s and %s", human.Count(int64(len(b.Settings)), "setting"),
		human.Count(int64(len(b.Tokens)), "token"), human.Count(int64(len(b.Jobs)), "continuous job"))
}

// warnAboutExistingJobs warns that replacing a job's output does not rewind the job.
func warnAboutExistingJobs(ctx context.Context, c *client.Client, w io.Writer) error {
	list, err := queryclient.ContinuousJobs{Client: c}.List(ctx)
	if err != nil || len(list.GetJobs()) == 0 {
		return err
	}
	var names []string
	for _, j := range list.GetJobs() {
		names = append(names, j.GetName())
	}
	fmt.Fprintf(w,
		"warning: existing jobs keep their progress (%s). If a job's output was replaced, it now lacks the rows "+
			"written since the backup; to rewind the job, drop it and run restore --cluster -f\n",
		strings.Join(names, ", "))
	return nil
}

// clusterRestorer restores settings, tokens and jobs after the files have been restored.
type clusterRestorer struct {
	to     *fileStore
	from   *sdfs.Store
	saved  *clusterBackup
	report func(format string, args ...any)
}

// restore is idempotent, so it can be rerun after an error.
func (r clusterRestorer) restore(ctx context.Context) error {
	for name, value := range r.saved.Settings {
		if value == "" {
			value = "default"
		}
		e, err := state.ChangeSetting(name, value)
		if err == nil {
			err = admin.Propose(ctx, r.to.client, e)
		}
		if err != nil {
			return fmt.Errorf("setting %s: %w", name, err)
		}
	}
	for _, t := range r.saved.Tokens {
		if len(t.Hash) != 32 {
			r.report("skipping token %s: it was backed up from an older version of rainsql", t.Name)
			continue
		}
		if err := admin.Propose(ctx, r.to.client, state.Entry{
			Kind: state.TokenAdd, Name: t.Name, Value: t.Role, Hash: [32]byte(t.Hash),
		}); err != nil {
			return fmt.Errorf("token %s: %w", t.Name, err)
		}
	}
	if len(r.saved.Jobs) == 0 {
		return nil
	}
	before, err := fileInfos(ctx, r.from)
	if err != nil {
		return err
	}
	now, err := fileInfos(ctx, r.to.Store)
	if err != nil {
		return err
	}
	for _, job := range r.saved.Jobs {
		if err := r.restoreJob(ctx, job, before, now); err != nil {
			return fmt.Errorf("job %s: %w", job.Name, err)
		}
	}
	return nil
}

func fileInfos(ctx context.Context, s *sdfs.Store) (map[string]sdfs.FileInfo, error) {
	list, err := s.List(ctx, "")
	infos := make(map[string]sdfs.FileInfo, len(list))
	for _, f := range list {
		infos[f.Name] = f
	}
	return infos, err
}

// restoreJob copies a job's state to the directory that its first epoch reads, and then creates the
// job.
func (r clusterRestorer) restoreJob(ctx context.Context, job savedJob, before, now map[string]sdfs.FileInfo) error {
	jobs := queryclient.ContinuousJobs{Client: r.to.client}
	if _, _, err := jobs.Find(ctx, job.Name); err == nil {
		r.report("job %s already exists", job.Name)
		return nil
	} else if !errors.Is(err, state.ErrNoJob) {
		return err
	}
	var list []sdfs.InputFile
	to := continuousjobs.RestoredFolder(job.Name)
	stateDir := state.ContinuousJobFolder(job.ID)
	for name, info := range before {
		part, ok := strings.CutPrefix(name, stateDir)
		if !ok {
			continue
		}
		in := sdfs.InputFile{
			Name: to + part, Size: info.Size, Replace: true, Copy: func(ctx context.Context, w io.Writer) error {
				return copyStoreFile(ctx, r.from, name, w)
			},
		}
		if part == engine.ProgressFile {
			var text strings.Builder
			if err := copyStoreFile(ctx, r.from, name, &text); err != nil {
				return err
			}
			moved, err := engine.MoveJobProgress([]byte(text.String()), before, now)
			if err != nil {
				return fmt.Errorf("cannot read its saved progress: %w", err)
			}
			in.Size, in.Copy = int64(len(moved)), func(_ context.Context, w io.Writer) error {
				_, err := w.Write(moved)
				return err
			}
		}
		list = append(list, in)
	}
	slices.SortFunc(list, func(a, b sdfs.InputFile) int { return strings.Compare(a.Name, b.Name) })
	if _, err := r.to.WriteAll(ctx, list, sdfs.WriteOptions{}); err != nil {
		return err
	}
	create := jobs.Create
	if job.WithoutAdmin {
		create = jobs.CreateWithoutAdmin
	}
	if err := create(ctx, job.Name, job.Text, job.Params, job.Settings); err != nil {
		var refusal *state.Refusal
		if errors.As(err, &refusal) && len(list) > 0 { // prevent a later job with this name from adopting the state
			names := make([]string, len(list))
			for i, f := range list {
				names[i] = f.Name
			}
			err = errors.Join(err, r.to.Remove(ctx, names...))
		}
		return err
	}
	if job.Paused {
		return jobs.Control(ctx, "PAUSE", job.Name)
	}
	return nil
}

func copyStoreFile(ctx context.Context, s *sdfs.Store, name string, to io.Writer) error {
	f, err := s.OpenFile(ctx, name)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.NewSectionReader(f, 0, f.Size()))
	return errors.Join(err, f.Close())
}
