using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Watch.Services;

public sealed class UnitNameTests
{
    [Theory]
    [InlineData("postgresql@15-main.service", true)]
    [InlineData("postgresql@15-2.service", true)]
    [InlineData("worker@1.service", true)]
    [InlineData("memcached@11211.service", true)]
    [InlineData("proxy@10.0.0.1:80.service", true)]
    [InlineData("ceph-6f1c2a9e-0b1d-4c55-9e1f-2b7f3d1a8c44@osd.3.service", true)]
    [InlineData("user@1000.service", false)]
    [InlineData("sshd@12-10.0.0.1:22-10.0.0.9:50122.service", false)]
    [InlineData("echo@3-4097-::1:7-::1:40000.service", false)]
    [InlineData("agent@7-2143-998.service", false)]
    [InlineData("agent@7-12289-2143_2144-0.service", false)]
    [InlineData("backup@1798804800.service", false)]
    [InlineData("task@6f1c2a9e-0b1d-4c55-9e1f-2b7f3d1a8c44.service", false)]
    [InlineData("dump@15-main.timer", false)]
    public void An_instance_is_a_service_if_its_name_lasts(string unit, bool isService)
    {
        var labels = new LabelSets();
        var stream = labels.With(labels.With(labels.Empty, "job", "journal"), "unit", unit);

        Assert.Equal(isService ? unit : "journal", ServiceName.OfErrors(stream));
        Assert.Equal(isService ? "journal" : null, ServiceName.FindFormer(stream));
    }
}
