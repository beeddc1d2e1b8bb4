using System.IO.Hashing;
using System.Text;
using Weir.Node.Migrations;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Keeps the <see cref="EngineRecord"/> of one engine across restarts. One writer at a time.</summary>
/// <param name="folder">The folder of the file; null disables storing.</param>
/// <seealso href="docs/formats/records.md"/>
internal sealed class RecordFile(string? folder, string address)
    : ChecksumFile(folder, $"services-{XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(address)):x16}")
{
    private const int Format = 1;

    public EngineRecord Load()
    {
        var record = Load(EngineRecord.Parser, stored => stored.Format == Format);
        if (record is null) return new EngineRecord { Format = Format };
        EngineRecords.Upgrade(record);
        return record;
    }
}
