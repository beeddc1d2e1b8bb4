using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Sources.Journal;

/// <summary>An open journal: entries of all its files in order, and a place among them.</summary>
/// <remarks>One user at a time. Before the first entry, and at the end, there is no current one.</remarks>
internal interface IJournal : IDisposable
{
    /// <summary>Moves to the next entry.</summary>
    /// <returns>False: there is none yet; the place stays.</returns>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    bool TryNext();

    /// <summary>Moves back.</summary>
    /// <returns>By how many entries: fewer than asked for where the journal begins.</returns>
    int Back(int entries);

    /// <summary>The next entry is the first one at or after this time.</summary>
    /// <param name="microseconds">Since the Unix epoch.</param>
    void SeekTime(long microseconds);

    /// <summary>The next entry is the one of this cursor or, where that is gone, the nearest after it.</summary>
    /// <returns>False: that is no cursor.</returns>
    bool TrySeek(string cursor);

    /// <summary>Lists the boots that the journal has entries of. Seek afterwards.</summary>
    /// <returns>Empty if it has entries of several machines, or the configured matches name a boot.</returns>
    IReadOnlyList<JournalBoot> ListBoots();

    /// <summary>Limits reading to these boots; none lifts the limit. Seek afterwards.</summary>
    void SelectBoots(IEnumerable<string> ids);

    /// <summary>Whether the current entry is the one of this cursor.</summary>
    bool IsAt(string cursor);

    /// <summary>Of the current entry.</summary>
    /// <returns>False: the entry is damaged.</returns>
    bool TryCursor(out string cursor);

    /// <summary>When the current entry was stored, in microseconds since the Unix epoch.</summary>
    /// <returns>False: the entry is damaged.</returns>
    bool TryTimestamp(out long microseconds);

    /// <summary>The current entry's next field as NAME=value, in no particular order; valid until the next
    /// call.</summary>
    /// <returns>False after the last one.</returns>
    bool TryField(out ReadOnlySpan<byte> field);

    /// <summary>Fields of the current entry cannot be read.</summary>
    bool IsDamaged { get; }

    /// <summary>Its folder was created or replaced after it was opened, so only a new handle finds the files there.
    /// </summary>
    bool IsOutdated => false;

    /// <returns>Null if all files of the journal are read.</returns>
    /// <exception cref="JournalException">None is there any more.</exception>
    Fault? CheckAccess();

    /// <summary>Opens the files that journald has begun since, and closes those that it has removed. Where the current
    /// entry was in one of these, there is none any more.</summary>
    /// <exception cref="JournalException">The journal cannot be read.</exception>
    void Refresh();

    /// <returns>The same instance, until a refresh or a check of access finds that files may have changed.</returns>
    IReadOnlyList<JournalSequence> ListSequences() => JournalSequence.OfHost;

    /// <summary>Opens only the files of one sequence. The result cannot be refreshed or waited for. Any thread.
    /// </summary>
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

/// <param name="Later">Those after the first of two times.</param>
/// <param name="Between">Those of the later ones up to the second time.</param>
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
