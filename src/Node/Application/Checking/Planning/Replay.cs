using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Sampling;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>A source that reads an input, and the labels that it gives to the lines.</summary>
internal sealed record InputReader(ComponentState Source, LabelSet Labels);

/// <summary>A sampled line with its readers in the running configuration and in the candidate.</summary>
internal sealed record PlannedLine(
    SampledInput Input, SampledLine Line, InputReader Before, IReadOnlyList<InputReader> After);

/// <summary>An entry as a destination would send it.</summary>
/// <param name="Index">The index of the sampled line. For a multiline record, the index of its first line.</param>
/// <param name="Route">The destination's id and the tenant, as in the key of a lane, and the endpoints that
/// routes chose.</param>
internal sealed record ReplayedLine(
    int Index, string Destination, string Tenant, LabelSet Labels, string Metadata, string Text, int Bytes,
    bool IsError, (string Destination, string Tenant, EndpointChoice? Choice) Route);

/// <summary>The result of one pipeline on a sample.</summary>
/// <param name="Output">The entries that would be sent, by the index of the sampled line.</param>
/// <param name="Held">The indexes of the lines that arrived while a stage was assembling a multiline record.</param>
/// <param name="Partial">The indexes of the multiline records that the start or end of the sample may have cut.</param>
/// <param name="Drops">The number of lines that each rule dropped.</param>
internal sealed record Replay(
    ILookup<int, ReplayedLine> Output, IReadOnlySet<int> Held, IReadOnlySet<int> Partial,
    IReadOnlyDictionary<(SampledInput Input, string Rule), long> Drops);
