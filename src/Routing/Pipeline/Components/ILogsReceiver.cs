using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Components;

/// <summary>What <c>forward_to</c> takes: the entry to a component that receives log entries.</summary>
[TypeName("LogsReceiver")]
public interface ILogsReceiver : IReceiver<LogBatch>
{
    /// <inheritdoc cref="IReceiver{TBatch}.Open"/>
    new ILogsInlet Open();

    IInlet<LogBatch> IReceiver<LogBatch>.Open() => Open();

    /// <summary>The most lines that the next batch should have, so that rate limits that wait pass them evenly.
    /// </summary>
    internal int GetLinesMax() => int.MaxValue;
}

/// <summary>One source's way into the graph for its log entries.</summary>
public interface ILogsInlet : IInlet<LogBatch>;
