using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The input of a component that receives log entries. This is the element type of
/// <c>forward_to</c>.</summary>
[TypeName("LogsReceiver")]
public interface ILogsReceiver : IReceiver<LogBatch>
{
    /// <inheritdoc cref="IReceiver{TBatch}.Open"/>
    new ILogsInlet Open();

    IInlet<LogBatch> IReceiver<LogBatch>.Open() => Open();

    /// <summary>The maximum number of lines that the next batch should have, so that a rate limit that delays lines can
    /// pass them evenly.</summary>
    internal int GetLinesMax() => int.MaxValue;
}

/// <summary>The connection over which one source sends log entries to a component.</summary>
public interface ILogsInlet : IInlet<LogBatch>;
