using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects XFS statistics from <c>/sys/fs/xfs</c>.</summary>
internal sealed class XfsCollector(HostPaths host) : ICollector
{
    // The metrics for the leading columns of each line of the XFS stats file, by the line's first word.
    private static readonly (string Name, Family[] Columns)[] Lines =
    [
        ("extent_alloc",
        [
            Create("extent_allocation_extents_allocated", "Number of extents allocated for a filesystem."),
            Create("extent_allocation_blocks_allocated", "Number of blocks allocated for a filesystem."),
            Create("extent_allocation_extents_freed", "Number of extents freed for a filesystem."),
            Create("extent_allocation_blocks_freed", "Number of blocks freed for a filesystem."),
        ]),
        ("abt",
        [
            Create("allocation_btree_lookups", "Number of allocation B-tree lookups for a filesystem."),
            Create("allocation_btree_compares", "Number of allocation B-tree compares for a filesystem."),
            Create("allocation_btree_records_inserted",
                "Number of allocation B-tree records inserted for a filesystem."),
            Create("allocation_btree_records_deleted",
                "Number of allocation B-tree records deleted for a filesystem."),
        ]),
        ("blk_map",
        [
            Create("block_mapping_reads", "Number of block map for read operations for a filesystem."),
            Create("block_mapping_writes", "Number of block map for write operations for a filesystem."),
            Create("block_mapping_unmaps", "Number of block unmaps (deletes) for a filesystem."),
            Create("block_mapping_extent_list_insertions", "Number of extent list insertions for a filesystem."),
            Create("block_mapping_extent_list_deletions", "Number of extent list deletions for a filesystem."),
            Create("block_mapping_extent_list_lookups", "Number of extent list lookups for a filesystem."),
            Create("block_mapping_extent_list_compares", "Number of extent list compares for a filesystem."),
        ]),
        ("bmbt",
        [
            Create("block_map_btree_lookups", "Number of block map B-tree lookups for a filesystem."),
            Create("block_map_btree_compares", "Number of block map B-tree compares for a filesystem."),
            Create("block_map_btree_records_inserted",
                "Number of block map B-tree records inserted for a filesystem."),
            Create("block_map_btree_records_deleted", "Number of block map B-tree records deleted for a filesystem."),
        ]),
        ("dir",
        [
            Create("directory_operation_lookup",
                "Number of file name directory lookups which miss the operating systems directory name lookup cache."),
            Create("directory_operation_create",
                "Number of times a new directory entry was created for a filesystem."),
            Create("directory_operation_remove",
                "Number of times an existing directory entry was created for a filesystem."),
            Create("directory_operation_getdents",
                "Number of times the directory getdents operation was performed for a filesystem."),
        ]),
        ("ig",
        [
            Create("inode_operation_attempts", "Number of times the OS looked for an XFS inode in the inode cache."),
            Create("inode_operation_found",
                "Number of times the OS looked for and found an XFS inode in the inode cache."),
            Create("inode_operation_recycled",
                "Number of times the OS found an XFS inode in the cache, but could not use it as it was being "
                + "recycled."),
            Create("inode_operation_missed",
                "Number of times the OS looked for an XFS inode in the cache, but did not find it."),
            Create("inode_operation_duplicates",
                "Number of times the OS tried to add a missing XFS inode to the inode cache, but found it had "
                + "already been added by another process."),
            Create("inode_operation_reclaims",
                "Number of times the OS reclaimed an XFS inode from the inode cache to free memory for another "
                + "purpose."),
            Create("inode_operation_attribute_changes",
                "Number of times the OS explicitly changed the attributes of an XFS inode."),
        ]),
        ("rw",
        [
            Create("write_calls", "Number of write(2) system calls made to files in a filesystem."),
            Create("read_calls", "Number of read(2) system calls made to files in a filesystem."),
        ]),
        ("vnodes",
        [
            Create("vnode_active", "Number of vnodes not on free lists for a filesystem."),
            Create("vnode_allocate", "Number of times vn_alloc called for a filesystem."),
            Create("vnode_get", "Number of times vn_get called for a filesystem."),
            Create("vnode_hold", "Number of times vn_hold called for a filesystem."),
            Create("vnode_release", "Number of times vn_rele called for a filesystem."),
            Create("vnode_reclaim", "Number of times vn_reclaim called for a filesystem."),
            Create("vnode_remove", "Number of times vn_remove called for a filesystem."),
        ]),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var device in HostFiles.List($"{host.Sys}/fs/xfs"))
        {
            // The "stats" folder has the totals over all devices.
            if (device == "stats") continue;
            if (!files.TryReadLines($"{host.Sys}/fs/xfs/{device}/stats/stats", out var lines)) continue;
            while (lines.TryTakeLine(out var line))
            {
                var name = files.ToText(line.Take());
                foreach (var column in Array.Find(Lines, known => known.Name == name).Columns ?? [])
                    page.Add(column, line.TakeNumber(), ("device", device));
            }
        }

        return true;
    }

    private static Family Create(string name, string help) => Family.Counter($"node_xfs_{name}_total", help);
}
