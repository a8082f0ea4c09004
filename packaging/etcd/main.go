// The etcd server as Holdfast's packages include it. go.mod pins its version.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
	"go.etcd.io/etcd/server/v3/storage/wal"
)

// A start reads all WAL files twice, and a member needs only the few MB since its last snapshot.
// The default is 64 MB, and no flag changes it. Any etcd reads files of any size.
const walFileBytes = 8 * 1000 * 1000

func main() {
	wal.SegmentSizeBytes = walFileBytes
	etcdmain.Main(os.Args)
}
