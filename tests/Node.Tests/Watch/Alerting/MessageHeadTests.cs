using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>The title and the link of a message.</summary>
public sealed class MessageHeadTests
{
    /// <param name="alerts">Each as PROJECT/SERVICE, with a third part if it is resolved.</param>
    [Theory]
    [InlineData("[FIRING] A: shop/api", "shop/api", "shop/api")]
    [InlineData("[FIRING] A: postgresql@15-main.service", "/postgresql@15-main.service")]
    [InlineData("[FIRING] A: db", "/api/resolved", "/db")]
    [InlineData("[RESOLVED] A: api", "/api/resolved")]
    [InlineData("[FIRING] A: a, b, c and more", "/a", "/b", "/c", "/d")]
    [InlineData("[FIRING] A", "shop/", "/@everyone", "/call me\nnow")]
    public void The_title_names_the_services_that_have_its_state(string title, params string[] alerts)
    {
        var records = alerts.Select(alert => alert.Split('/')).Select(parts => new AlertRecord
        {
            Name = "A", Labels = { ["project"] = parts[0], ["service"] = parts[1] }, ResolvedAt = parts.Length - 2,
        });

        Assert.Equal(title, ChatText.CreateTitle(new Notification([.. records], "", 0)));
    }

    [Theory]
    [Provokes("alert.external_url_invalid")]
    [InlineData("https://variable.example/weir/", null, "https://variable.example/weir/#/alerts")]
    [InlineData("https://variable.example", "https://block.example", "https://block.example/#/alerts")]
    [InlineData("variable.example", null, "")]
    public void The_variable_gives_the_link_unless_the_block_has_an_address(string variable, string? own, string link)
    {
        var block = own is null ? null : new AlertingOptions { ExternalUrl = own };

        var settings = new AlertSettings(block, name => name == "WEIR_EXTERNAL_URL" ? variable : null, null);

        Assert.Equal(link, new Notification([], settings.Options.ExternalUrl, 0).CreateLink(new AlertRecord()));
        Assert.Equal(link == "", settings.Faults.Exists(fault => fault.Kind.Code == "alert.external_url_invalid"));
    }
}
