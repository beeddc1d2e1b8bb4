using System.Text;
using Weir.Node.Sources;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary>Families whose names come from the fields of a file. Each is made once.</summary>
/// <param name="create">Makes the family of a field; null for a field that is not shown.</param>
internal sealed class NamedFamilies(Func<string, Family?> create)
{
    private const int FieldsMax = 4096; // TcpExt alone has 150
    private const int FieldBytesMax = 256;

    private readonly ByteCache<Family?> _known = new(FieldsMax, FieldBytesMax);

    /// <returns>Null for a field that is not shown.</returns>
    public Family? Of(ReadOnlySpan<byte> field) =>
        _known.TryGet(field, out var family) ? family : _known.Keep(field, create(Encoding.UTF8.GetString(field)));
}
