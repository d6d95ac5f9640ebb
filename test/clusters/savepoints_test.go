package clusters

import "testing"

// A job restored on a cluster resumes with the state and read positions of its savepoint.
func TestSavepointOnCluster(t *testing.T) {
	withViews(t, func(_ *testing.T, _ *Cluster, v viewClient) {
		v.add("k,n\na,1\nb,2\n")
		v.run("CREATE JOB j AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS total BY k INTO 'j.csv'")
		v.await("FROM 'j.csv' SORT k", "k,total a,1 b,2")
		v.run("CREATE SAVEPOINT 'saved/' FOR JOB j; DROP JOB j")
		v.add("a,10\nb,3\n")

		// The new filter applies only to rows that arrive after the savepoint.
		v.run("CREATE JOB k FROM SAVEPOINT 'saved/' AS FROM 'in.csv' FOLLOW FILTER n > 5 " +
			"AGGREGATE sum(n) AS total BY k INTO 'k.csv'")
		v.await("FROM 'k.csv' SORT k", "k,total a,11 b,2")
	})
}
