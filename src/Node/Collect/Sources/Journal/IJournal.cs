using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>An open journal: the entries of all its files in order, with a current position.</summary>
/// <remarks>Not thread-safe. There is no current entry before the first entry, or at the end.</remarks>
internal interface IJournal : IDisposable
{
    /// <summary>Moves to the next entry.</summary>
    /// <returns>False if there is no further entry yet. The position is then unchanged.</returns>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    bool TryNext();

    /// <summary>Moves back by a number of entries.</summary>
    /// <returns>The number of entries moved, which is smaller than requested at the start of the journal.</returns>
    int Back(int entries);

    /// <summary>Seeks so that the next entry is the first at or after this time.</summary>
    /// <param name="microseconds">Microseconds since the Unix epoch.</param>
    void SeekTime(long microseconds);

    /// <summary>Seeks so that the next entry is the cursor's entry or, if that was removed, the nearest later
    /// entry.</summary>
    /// <returns>False if the cursor is invalid.</returns>
    bool TrySeek(string cursor);

    /// <summary>Lists the boots that the journal has entries of. This moves the read position, so the caller must seek
    /// afterwards.</summary>
    /// <returns>Empty if the journal has entries of several machines, the configured matches name a boot, or the order
    /// of boots does not matter because the entries are ordered by their sequence numbers.</returns>
    IReadOnlyList<JournalBoot> ListBoots();

    /// <summary>Limits reading to these boots. An empty list removes the limit. The caller must seek
    /// afterwards.</summary>
    void SelectBoots(IEnumerable<string> ids);

    /// <summary>Whether the current entry is the one of this cursor.</summary>
    bool IsAt(string cursor);

    /// <summary>Gets the cursor of the current entry.</summary>
    /// <returns>False if there is no current entry, or it is damaged.</returns>
    bool TryCursor(out string cursor);

    /// <summary>When the current entry was stored, in microseconds since the Unix epoch.</summary>
    /// <returns>False if the entry is damaged.</returns>
    bool TryTimestamp(out long microseconds);

    /// <summary>The current entry's next field as NAME=value, in no particular order; valid until the next
    /// call.</summary>
    /// <returns>False after the last one.</returns>
    bool TryField(out ReadOnlySpan<byte> field);

    /// <summary>Whether some fields of the current entry could not be read.</summary>
    bool IsDamaged { get; }

    /// <summary>Whether the journal's folder was created or replaced after it was opened. Only a new handle finds the
    /// files there.</summary>
    bool IsOutdated => false;

    /// <returns>A fault if some files of the journal cannot be read, and otherwise null.</returns>
    /// <exception cref="JournalException">No readable journal file is left.</exception>
    Fault? CheckAccess();

    /// <summary>Opens the files that journald has created since the last refresh, and closes removed ones. If the
    /// current entry was in a removed file, there is no current entry afterwards.</summary>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    void Refresh();

    /// <summary>Groups the journal's files into sequences, each of which has the files of one writing process or remote
    /// host.</summary>
    /// <returns>The same list instance each time, until <see cref="Refresh"/> or <see cref="CheckAccess"/> finds that
    /// the files may have changed.</returns>
    IReadOnlyList<JournalSequence> ListSequences() => JournalSequence.OfHost;

    /// <summary>Opens only the files of one sequence. The result cannot be refreshed or waited for.
    /// Thread-safe.</summary>
    /// <returns>Null if its files have changed since they were listed.</returns>
    IJournal? TryOpen(JournalSequence sequence) => throw new NotSupportedException("it has only one sequence");

    /// <inheritdoc cref="JournalFolder.ListHeaders" path="/returns"/>
    IReadOnlyList<JournalHeader?> ListHeaders() => [];

    /// <summary>Counts the entries that can be read in one file. Times are in microseconds.</summary>
    /// <returns>Null if the file was rotated meanwhile, or cannot be opened for another reason than damage.</returns>
    ReadableEntries? CountReadable(JournalHeader file, long from, long to) => null;

    /// <summary>Waits until there may be more entries, or the time is up, and refreshes.</summary>
    ValueTask WaitAsync(TimeSpan limit, CancellationToken cancel);
}

/// <param name="Later">The number of readable entries after the start time.</param>
/// <param name="Between">The number of readable entries after the start time, up to the end time.</param>
internal record struct ReadableEntries(long All, long Later, long Between);

/// <summary>The journal cannot be read now.</summary>
internal sealed class JournalException(Fault fault) : IOException(fault.Message)
{
    public JournalException(string error)
        : this(JournalFaults.Unreadable.Create().With("error", error))
    {
    }

    public Fault Fault => fault;
}
