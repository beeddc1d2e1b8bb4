using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Tests.Expressions.Filters;

public sealed class ServiceTermTests
{
    /// <param name="released">The values that also select the line in an alert rule.</param>
    /// <param name="added">The values that select it only in a search or a tail.</param>
    [Theory]
    [InlineData("project=shop service=web", "", "web w*", "shop/web shop/* a/b|shop/web", "blog/web shop* /web")]
    [InlineData("service=web container=/shop-web-1", "", "web", "shop/web", "blog/web")]
    [InlineData("container=shop-web-1", "", "shop-web-1", "shop/web", "blog/web web")]
    [InlineData("service=web container=front", "", "web", "shop/web /web", "shop/db")]
    [InlineData("service=web job=files", "", "web", "/web", "shop/web")]
    [InlineData("container=web", "", "web", "/web", "shop/web")]
    [InlineData("job=shop/web", "", "shop/web", "/shop/web", "web")]
    [InlineData("app=proxy unit=nginx.service", "", "proxy", "nginx.service", "cron.service")]
    [InlineData("namespace=db pod=pg-0 container=app", "", "pg app", "db/pg db/app", "shop/pg")]
    [InlineData("namespace=db pod=pg-0 app=postgresql", "", "postgresql", "pg db/pg db/postgresql", "shop/pg p")]
    [InlineData("namespace=db container=a service_name=postgresql", "pg-0", "postgresql", "pg db/pg", "shop/pg p")]
    [InlineData("namespace=db container=a app=b nodename=n-1", "etcd-n-1", "b", "etcd db/etcd", "n-1")]
    public void A_search_accepts_more_names_and_a_rule_counts_the_same_lines(
        string labels, string pod, string released, string added, string others)
    {
        var stream = new LabelSets().Of(
            labels.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]));
        byte[] metadata = pod.Length > 0 ? [.. PushRequestWriter.MetadataOf("pod", pod)] : [];
        var shown = ServiceIdentity.Read(stream, PodLabels.GetPod(stream, metadata)).Path;
        var all = $"{released} {added} {others}".Split(' ');

        Assert.Contains(shown, $"{released} {added}".Split(' '));
        Assert.Equal(released, Select(LogFilter.Parse, "="));
        Assert.Equal($"{released} {added}", Select(LogFilter.ParseSearch, "="));
        Assert.Equal(others, Select(LogFilter.ParseTail, "!="));

        string Select(Func<string, LogFilter> parse, string sign) =>
            string.Join(' ', all.Where(name => IsMatch(parse($"service{sign}{name}"))));

        bool IsMatch(LogFilter filter) =>
            filter.Selects(stream) && new FilterMatcher(filter).IsMatch(stream, metadata, "text"u8);
    }
}
