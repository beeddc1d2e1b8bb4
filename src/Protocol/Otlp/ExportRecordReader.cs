using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Walks the records of an export request in wire order, allocating nothing: log records, spans, or metrics
/// with all of their points.</summary>
public ref struct ExportRecordReader(ReadOnlySpan<byte> request)
{
    private FieldReader _resources = new(request);
    private FieldReader _scopes;
    private FieldReader _records;

    /// <summary>The current record in protobuf encoding, without its tag and length.</summary>
    public ReadOnlySpan<byte> Record { get; private set; }

    /// <summary>Whether reading stopped at malformed bytes.</summary>
    public bool IsMalformed { get; private set; }

    /// <returns>False if there are no more records, or the request is malformed.</returns>
    public bool TryRead()
    {
        while (!IsMalformed)
        {
            if (TryFind(ref _records, ExportRequest.ItemsField))
            {
                Record = _records.Bytes;
                return true;
            }

            if (TryFind(ref _scopes, ExportRequest.ScopesField)) _records = new FieldReader(_scopes.Bytes);
            else if (TryFind(ref _resources, ExportRequest.ResourcesField)) _scopes = new FieldReader(_resources.Bytes);
            else break;
        }

        return false;
    }

    private bool TryFind(ref FieldReader fields, int field)
    {
        while (fields.TryRead())
        {
            if (fields.Field != field) continue;
            IsMalformed |= fields.Type != WireType.Bytes;
            return !IsMalformed;
        }

        IsMalformed |= !fields.AtEnd;
        return false;
    }
}
