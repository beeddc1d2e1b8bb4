using Weir.Routing.Expressions.Time;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operator <c>recombine</c>, which joins a field of consecutive records.</summary>
internal sealed class RecombineOperator
{
    private const string FirstKey = "is_first_entry";
    private const string LastKey = "is_last_entry";

    /// <exception cref="OperatorException">A setting is invalid.</exception>
    public RecombineOperator(OperatorSettings settings)
    {
        MarksStart = settings.Find(FirstKey) is not null;
        if (MarksStart == (settings.Find(LastKey) is not null))
            throw settings.Refuse($"exactly one of {FirstKey} and {LastKey} is required");
        IsMarked = RecordCondition.Compile(settings, MarksStart ? FirstKey : LastKey);
        Field = settings.GetSingleField("combine_field");
        Separator = settings.GetText("combine_with", "\n");
        Source = settings.Find("source_identifier") is null ? null : settings.GetSingleField("source_identifier");
        KeepsNewest = settings.GetWord("overwrite_with", "oldest", "newest") == "newest";
        RecordsMax = settings.GetLimit("max_batch_size", 1000);
        UnmarkedMax = settings.GetLimit("max_unmatched_batch_size", 100);
        BytesMax = settings.GetSizeLimit("max_log_size");
        settings.Find("max_sources"); // has no effect: each file has one unfinished record
        if (!GoDuration.TryParse(settings.GetText("force_flush_period", "5s"), out var wait, out var problem))
            throw settings.Refuse($"force_flush_period: {problem}");
        WaitMax = wait;
    }

    /// <summary>Whether <see cref="IsMarked"/> finds the first record of a group, instead of the last.</summary>
    public bool MarksStart { get; }

    public Predicate<FileRecord> IsMarked { get; }

    public RecordField Field { get; }

    public string Separator { get; }

    /// <summary>A group ends when this field changes. Null if it is not set.</summary>
    public RecordField? Source { get; }

    /// <summary>Whether the other fields come from the last record of a group, instead of the first.</summary>
    public bool KeepsNewest { get; }

    public long RecordsMax { get; }

    /// <summary>Maximum number of records in a group that has no marked record.</summary>
    public long UnmarkedMax { get; }

    /// <summary>A group ends once its text is longer than this.</summary>
    public long BytesMax { get; }

    /// <summary>How long an unfinished group is held.</summary>
    public TimeSpan WaitMax { get; }
}
