using System.Globalization;
using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Search;

/// <summary>How long the local copy keeps lines. People write <c>3m</c> for three months, and would lose their history.
/// So a reduction to less than a day that is written in minutes takes effect only after a day, if the store has lines
/// that are older than a day.</summary>
/// <param name="Age">The configured retention.</param>
/// <param name="Former">The earlier retention, which applies until <paramref name="AppliesAt"/>.</param>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed partial record CopyRetention(
    TimeSpan Age, TimeSpan Former = default, DateTimeOffset AppliesAt = default)
{
    private const string FileName = "store-retention";
    private const string Header = "weir-store-retention 1";
    private const int DaysPerMonth = 30;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public WrittenSetting? Written { get; init; }

    public TimeSpan GetAge(DateTimeOffset now) => now < AppliesAt ? Former : Age;

    public Fault? FindWarning(DateTimeOffset now)
    {
        if (now >= AppliesAt || Written is null) return null;
        return ConfigurationFaults.RetentionHeld.Create(Written.Name).With("value", Written.Value).With("age", Age)
            .With("days", (long)Math.Ceiling(Age.TotalMinutes * DaysPerMonth)).With("at", $"{AppliesAt:s}Z")
            with { Since = AppliesAt - Day };
    }

    /// <summary>Compares this retention with that of the previous run, and records the result for the next.</summary>
    /// <param name="oldest">The time of the oldest stored line, in ns since the epoch.</param>
    public CopyRetention Resume(string folder, long oldest, DateTimeOffset now)
    {
        var path = Path.Combine(folder, FileName);
        var previous = Load(path);
        var next = Decide(previous, oldest, now);
        if (next with { Written = null } != previous) next.Save(path);
        return next;
    }

    /// <summary>Deletes the recorded retention. Called when the node runs with a store but without <c>--store.copy</c>,
    /// so that a retention that is set later counts as a reduction.</summary>
    public static void Forget(string folder) => File.Delete(Path.Combine(folder, FileName));

    private static CopyRetention? Load(string path)
    {
        try
        {
            if (File.ReadAllLines(path) is not [Header, var age, var former, var appliesAt, ..]) return null;
            var culture = CultureInfo.InvariantCulture;
            return new CopyRetention(
                TimeSpan.Parse(age, culture), TimeSpan.Parse(former, culture),
                DateTimeOffset.Parse(appliesAt, culture));
        }
        catch (Exception unusable)
            when (unusable is IOException or UnauthorizedAccessException or FormatException or OverflowException)
        {
            return null;
        }
    }

    private CopyRetention Decide(CopyRetention? previous, long oldest, DateTimeOffset now)
    {
        var mayMeanMonths = Age < Day && Minutes().IsMatch(Written?.Value ?? "");
        if (!mayMeanMonths || oldest >= UnixNanoseconds.Of(now - Day)) return this;
        // Keep the recorded deadline for this retention, unless it is more than a day away, which means that the clock
        // was wrong.
        if (previous?.Age == Age && previous.AppliesAt <= now + Day) return previous with { Written = Written };

        // If no earlier retention was recorded, keep all stored lines until the new one applies.
        var former = previous?.GetAge(now) ?? now + Day - UnixNanoseconds.ToTime(oldest);
        return former <= Day ? this : this with { Former = former, AppliesAt = now + Day };
    }

    private void Save(string path)
    {
        try
        {
            WholeFile.Replace(path, $"{Header}\n{Age:c}\n{Former:c}\n{AppliesAt:O}\n", WholeFile.Private);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full disk must not stop the node. The one-day delay of a lower retention then restarts at the next
            // start.
        }
    }

    [GeneratedRegex(@"^\+?[\d.]+m$")]
    private static partial Regex Minutes();
}
