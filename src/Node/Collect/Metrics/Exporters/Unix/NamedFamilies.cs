using System.Text;
using Weir.Node.Collect.Sources;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>A cache of metric families whose names come from the fields of a kernel file.</summary>
/// <param name="create">Creates a field's family, or returns null if the field is not exported.</param>
internal sealed class NamedFamilies(Func<string, Family?> create)
{
    private const int FieldsMax = 4096; // the TcpExt section of /proc/net/netstat alone has 150 fields
    private const int FieldBytesMax = 256;

    private readonly ByteCache<Family?> _known = new(FieldsMax, FieldBytesMax);

    /// <returns>Null if the field is not exported.</returns>
    public Family? Of(ReadOnlySpan<byte> field) =>
        _known.TryGet(field, out var family) ? family : _known.Keep(field, create(Encoding.UTF8.GetString(field)));
}
