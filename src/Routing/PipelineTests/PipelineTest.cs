using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.PipelineTests;

/// <summary>A file of pipeline tests, as described in docs/reference/pipeline-tests.md.</summary>
/// <param name="Configuration">The path of the configuration under test, as written in the file; "" if the file names
/// none.</param>
/// <param name="Tests">In file order.</param>
public sealed record PipelineTestFile(string Configuration, IReadOnlyList<PipelineTest> Tests);

/// <summary>One pipeline test: the lines to send into a component, and the entries expected at the destinations after
/// it.</summary>
/// <param name="Name">The test's name in the file.</param>
/// <param name="Place">Where the test begins.</param>
/// <param name="Component">Id of the component that gets the lines.</param>
/// <param name="Now">The time of the test's clock, in nanoseconds since the Unix epoch. Also the timestamp of lines
/// that have none.</param>
/// <param name="Lines">The input lines, in order.</param>
/// <param name="Expected">The expected entries, in order; empty if all lines should be dropped.</param>
/// <param name="DropReason">The reason under which every dropped line must be counted; "" accepts any reason.</param>
public sealed record PipelineTest(
    string Name, SourcePlace Place, string Component, long Now, IReadOnlyList<TestLine> Lines,
    IReadOnlyList<ExpectedEntry> Expected, string DropReason);

/// <param name="Time">Nanoseconds since the Unix epoch.</param>
public sealed record TestLine(string Text, IReadOnlyList<Label> Labels, IReadOnlyList<Label> Metadata, long Time);

/// <summary>An entry that a test expects. Null fields are not compared.</summary>
/// <param name="Destination">The id of the destination at which the entry should arrive.</param>
public sealed record ExpectedEntry(
    string? Destination, string? Tenant, string? Line, IReadOnlyList<Label>? Labels, IReadOnlyList<Label>? Metadata,
    long? Time);

/// <summary>An entry that arrived at a destination during a test.</summary>
/// <param name="Labels">The labels as they would be pushed, sorted by name: with external labels, and without hidden
/// ones.</param>
/// <param name="Metadata">The structured metadata, in the entry's order.</param>
public sealed record ObservedEntry(
    string Destination, string Tenant, string Line, IReadOnlyList<Label> Labels, IReadOnlyList<Label> Metadata,
    long Time);

/// <summary>The result of running a pipeline test.</summary>
/// <param name="Entries">The entries that arrived, grouped by destination in the order in which the components are
/// evaluated, and then in order of arrival.</param>
/// <param name="Drops">Dropped lines by reason.</param>
/// <param name="Problem">The reason why the test could not be run; "" if it ran.</param>
public sealed record TestOutcome(
    IReadOnlyList<ObservedEntry> Entries, IReadOnlyDictionary<string, long> Drops, string Problem)
{
    /// <summary>Creates the outcome of a test that could not be run.</summary>
    public static TestOutcome Failed(string problem) => new([], new Dictionary<string, long>(), problem);
}
