using System.Buffers;
using System.Text;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Protocol.Prometheus;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

public sealed class FamilyPageTests
{
    private static readonly Family Reads = Family.Counter("disk_reads_total", "Reads.");
    private static readonly Family Writes = Family.Gauge("disk_writes", "Writes.");

    [Fact]
    public void Samples_that_come_device_by_device_stand_family_by_family()
    {
        var families = new FamilyPage();
        foreach (var device in new[] { "sda", "sdb" })
        {
            families.Add(Reads, 1, ("device", device));
            families.Add(Writes, 2.5, ("device", device));
        }

        Assert.Equal(
            """
            # HELP disk_reads_total Reads.
            # TYPE disk_reads_total counter
            disk_reads_total{device="sda"} 1
            disk_reads_total{device="sdb"} 1
            # HELP disk_writes Writes.
            # TYPE disk_writes gauge
            disk_writes{device="sda"} 2.5
            disk_writes{device="sdb"} 2.5

            """, Text(families));
        Assert.Equal("", Text(families));
    }

    [Fact]
    public void A_page_like_the_last_one_allocates_nothing()
    {
        var families = new FamilyPage();
        var destination = new ArrayBufferWriter<byte>(1024);
        var page = new ExpositionWriter(destination);

        Allocations.AssertNone(() =>
        {
            destination.ResetWrittenCount();
            families.Add(Reads, 12.25, ("device", "sda"));
            families.Add(Writes, 2, ("device", "sda"));
            families.MoveTo(page);
        });
    }

    private static string Text(FamilyPage families)
    {
        var destination = new ArrayBufferWriter<byte>();
        families.MoveTo(new ExpositionWriter(destination));
        return Encoding.UTF8.GetString(destination.WrittenSpan);
    }
}
