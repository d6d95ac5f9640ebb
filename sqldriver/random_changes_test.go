package sqldriver_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// TestRandomChangesMatchModel compares a table with a map after each of many changes. The mix of
// small and large INSERTs makes the table append row groups, merge them and rewrite its file.
func TestRandomChangesMatchModel(t *testing.T) {
	db := open(t, t.TempDir())
	exec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, n INT NOT NULL, note TEXT, tags INT[])")
	const insert = `INSERT INTO t SELECT i, $3, CASE WHEN i % 3 > 0 THEN 'n' || i END, [i, NULL]
		FROM range($1, $2) AS r (i) `
	rnd, model := rand.New(rand.NewPCG(7, 0)), map[int]int{}
	end := 0
	for step := range 250 {
		size := 1 + rnd.IntN(3)
		if step%50 == 20 {
			size = rnd.IntN(20_000)
		}
		old, changed := rnd.IntN(end+1), int64(0)
		var reported int64
		switch kind := rnd.IntN(40); kind {
		case 0:
			reported = exec(t, db, "UPDATE t SET n = n + 1 WHERE id % 7 = ?", step%7)
			for id := range model {
				if id%7 == step%7 {
					model[id]++
					changed++
				}
			}
		case 1:
			reported, changed = exec(t, db, "DELETE FROM t WHERE id % 11 = ?", step%11), int64(len(model))
			maps.DeleteFunc(model, func(id, _ int) bool { return id%11 == step%11 })
			changed -= int64(len(model))
		case 2, 3:
			action := map[int]string{2: "DO NOTHING", 3: "DO UPDATE SET n = excluded.n"}[kind]
			reported = exec(t, db, insert+"ON CONFLICT (id) "+action, old, old+size, step)
			for id := old; id < old+size; id++ {
				if _, exists := model[id]; kind == 3 || !exists {
					model[id] = step
					changed++
				}
			}
			end = max(end, old+size)
		case 4:
			if _, exists := model[old]; exists {
				if _, err := db.Exec(insert, old, end+size, step); err == nil {
					t.Fatalf("step %d: the duplicate key %d was accepted", step, old)
				}
			}
		default:
			reported, changed = exec(t, db, insert, end, end+size, step), int64(size)
			for range size {
				model[end] = step
				end++
			}
		}
		if reported != changed {
			t.Fatalf("step %d: %d rows were affected, want %d", step, reported, changed)
		}
		sum := 0
		for id, n := range model {
			sum += (id + 1) * (n + 1)
		}
		expect(t, db, fmt.Sprint(len(model), sum), `SELECT count(*) || ' ' || coalesce(sum((id + 1) * (n + 1)), 0) FROM t
			WHERE tags::TEXT = [id, NULL]::TEXT AND note IS NOT DISTINCT FROM CASE WHEN id % 3 > 0 THEN 'n' || id END`)
		if t.Failed() {
			t.Fatalf("after step %d", step)
		}
	}
}
