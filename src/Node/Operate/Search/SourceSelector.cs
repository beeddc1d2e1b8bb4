using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Operate.Search;

/// <summary>Writes the LogQL selector for all lines with given labels, of every level.</summary>
internal static class SourceSelector
{
    public static string Create(IEnumerable<Label> labels)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. labels.Where(label => !LineLevels.IsField(label.Name))], text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
