using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>A template with the counts of its lines. Nodes exchange it as JSON.</summary>
internal sealed class Pattern
{
    public const int ExampleBytesMax = 1024;
    public const int ServicesMax = 5;

    /// <summary>Encoded as <see cref="Grouping.Template"/> describes.</summary>
    public byte[] Template { get; set; } = [];

    public byte[] Example { get; set; } = [];

    public long Lines { get; set; }

    /// <summary>The total size of the lines' text, without labels and metadata.</summary>
    public long Bytes { get; set; }

    /// <summary>Lines at level error or above.</summary>
    public long Errors { get; set; }

    /// <summary>The highest level of its lines.</summary>
    public LineLevel Level { get; set; }

    /// <summary>Lines in the preceding period, which the other counts exclude.</summary>
    public long PreviousLines { get; set; }

    /// <summary>Lines per time bucket; empty if no line with a time was counted.</summary>
    public long[] Trend { get; set; } = [];

    public List<string> Services { get; set; } = [];

    internal ulong Key { get; set; }

    internal string Id => Grouping.Template.FormatId(Key);

    /// <summary>The approximate size of the pattern's lines in the current and the preceding period, in bytes. Patterns
    /// with the lowest weight are evicted first.</summary>
    internal long Weight => Bytes + PreviousLines * Template.Length;

    public void AddService(string service)
    {
        if (Services.Count < ServicesMax && !Services.Contains(service)) Services.Add(service);
    }

    /// <param name="scale">A factor for the other pattern's lines, bytes and errors, to extrapolate from a
    /// sample.</param>
    public void AddCounts(Pattern other, double scale = 1)
    {
        if (other.Bytes > Bytes) Example = other.Example;
        if (other.Level > Level) Level = other.Level;
        Lines += (long)Math.Ceiling(other.Lines * scale);
        Bytes += (long)Math.Ceiling(other.Bytes * scale);
        Errors += (long)Math.Ceiling(other.Errors * scale);
        PreviousLines += other.PreviousLines;
        if (Trend.Length < other.Trend.Length) Trend = new long[other.Trend.Length];
        for (var i = 0; i < other.Trend.Length; i++) Trend[i] += other.Trend[i];
        foreach (var service in other.Services) AddService(service);
    }

    /// <summary>Checks a pattern from another node.</summary>
    public bool IsValid(int buckets) => this is
        {
            Template: not null, Example.Length: <= ExampleBytesMax, Trend: not null, Services: not null,
            Lines: >= 0, Bytes: >= 0, Level: <= LineLevel.Fatal,
        }
        && Grouping.Template.IsValid(Template) && (Trend.Length == 0 || Trend.Length == buckets)
        && Services.TrueForAll(service => service is not null);
}
