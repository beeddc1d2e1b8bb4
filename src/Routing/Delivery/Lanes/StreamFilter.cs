using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Matches a stream selector against the label text of streams, in the form that pushes use.
/// Thread-safe.</summary>
internal sealed class StreamFilter
{
    private readonly LogFilter _filter;
    private readonly LabelSets _sets = new();

    /// <exception cref="LogQlException">The text is not a stream selector, or requires no label.</exception>
    public StreamFilter(string selector)
    {
        _ = LogQlParser.ParseSelectorAlone(selector);
        _filter = LogFilter.Parse(selector);
        Selector = selector;

        // Reject a selector that matches the empty label set, as Loki does, so that {} cannot discard a whole backlog.
        if (_filter.Selects(_sets.Empty))
            throw new LogQlException(selector, 0, "at least one matcher must require a value that is not empty");
    }

    public string Selector { get; }

    public bool IsMatch(string stream)
    {
        var labels = new List<Label>();
        return LabelText.TryParse(Encoding.UTF8.GetBytes(stream), labels, out _)
            && _filter.Selects(_sets.Of([.. labels]));
    }
}
