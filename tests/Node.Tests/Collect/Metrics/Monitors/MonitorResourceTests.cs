using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Weir.Node.Tests.Collect.Metrics.Monitors;

/// <summary>From the fields of each kind of resources to requests and series.</summary>
public sealed class MonitorResourceTests
{
    internal const string OfService = "{__name__='a', container='main', endpoint='web', instance='127.0.0.1:PORT', "
        + "job='pay', namespace='shop', pod='pay-0', service='pay'} 1;";

    private const string Word = "{'name':'s','key':'k'}";
    private const string Prober = "'prober':{'url':'127.0.0.1:PORT'}";
    private const string Listed = "'staticConfigs':[{'targets':['127.0.0.1:PORT'],'labels':{'site':'fra'}}]";

    [Theory]
    [InlineData(MonitorRig.Services, "'endpoints':[{'port':'web'}]", "serviceMonitor/shop/m/0", OfService)]
    [InlineData(MonitorRig.Services, "'endpoints':[{'targetPort':'web'}]", "serviceMonitor/shop/m/0", OfService)]
    [InlineData(MonitorRig.Pods, "'podMetricsEndpoints':[{'port':'admin'}]", "podMonitor/shop/m/0",
        "{__name__='a', container='side', endpoint='admin', instance='127.0.0.1:PORT', job='shop/m', "
        + "namespace='shop', pod='pay-0'} 1;")]
    [InlineData(MonitorRig.Probes, Prober + ",'targets':{'staticConfig':{'static':['x.invalid'],'labels':{'l':'v'}}}",
        "probe/shop/m", "{__name__='a', instance='x.invalid', job='probe/shop/m', l='v', namespace='shop'} 1;")]
    [InlineData(MonitorRig.Probes, Prober + ",'jobName':'j','targets':{'ingress':{}}", "probe/shop/m",
        "{__name__='a', ingress='pay', instance='http://pay.invalid/buy', job='j', namespace='shop'} 1;")]
    [InlineData(MonitorRig.Configs, Listed, "scrapeConfig/shop/m/static/0",
        "{__name__='a', instance='127.0.0.1:PORT', job='scrapeConfig/shop/m/static/0', site='fra'} 1;")]
    [InlineData(MonitorRig.Configs, "'httpSDConfigs':[{'url':'http://127.0.0.1:PORT/json'}]",
        "scrapeConfig/shop/m/http/0",
        "{__name__='a', from='sd', instance='127.0.0.1:PORT', job='scrapeConfig/shop/m/http/0'} 1;")]
    public async Task Jobs_and_series_have_the_names_and_labels_that_Alloy_gives_them(
        string component, string spec, string job, string sample)
    {
        await using var rig = await StartAsync(component, spec);

        await rig.SeeAsync(sample);

        Assert.Equal([job], Assert.Single(rig.Status.Resources).Jobs);
        Assert.Single(rig.Status.Targets);
    }

    [Theory]
    [InlineData("", "'path':'/other'", "GET /other")]
    [InlineData("", "'params':{'m':['a','b']}", "/metrics?m=a&m=b")]
    [InlineData("", "'scheme':'HTTPS'", "https://127.0.0.1:PORT")]
    [InlineData("", "'interval':'30ms'", "interval='30ms'")]
    [InlineData("", "'scrapeTimeout':'7ms'", "Timeout-Seconds: 0.007")]
    [InlineData("", "'honorLabels':true", ", job='own'", "a{job=\"own\"} 1")]
    [InlineData("", "'honorTimestamps':false", "__name__='old'", "old 1 1000")]
    [InlineData("", "'path':'/moved','followRedirects':false", "server returned HTTP status 302")]
    [InlineData("", "'proxyUrl':'http://127.0.0.1:PORT','relabelings':[{'targetLabel':'__address__',"
        + "'replacement':'localhost:1'}]", "Host: localhost:1")]
    [InlineData("", "'proxyUrl':'http://127.0.0.1:1','noProxy':'127.0.0.1'", OfService)]
    [InlineData("", "'noProxy':'unused.invalid'", OfService)]
    [InlineData("", "'proxyUrl':'http://127.0.0.1:1','proxyConnectHeader':{'A':[{'name':'s','key':'x'}]}",
        "proxyConnectHeader.A[0]: ")]
    [InlineData("", "'proxyUrl':'http://127.0.0.1:1','proxyConnectHeader':{'a b':[]}", "a header name must be")]
    [InlineData("", "'tlsConfig':{'minVersion':'SSL3'}", "minVersion: it must be TLS10")]
    [InlineData("", "'basicAuth':{'username':" + Word + "}", "Basic d29yZDo=")]
    [InlineData("", "'interval':'1d','relabelings':[{'sourceLabels':['__scrape_interval__'],"
        + "'targetLabel':'__param_module'}]", "?module=24h")]
    [InlineData("", "'interval':'1y2w','path':'/rare'", "PORT/rare")]
    [InlineData("", "'bearerTokenSecret':" + Word, "Authorization: Bearer word")]
    [InlineData("", "'bearerTokenSecret':{'key':''},'tlsConfig':{'ca':{},'cert':{}}", OfService)]
    [InlineData("", "'authorization':{'type':'Key','credentials':" + Word + "}", "Authorization: Key word")]
    [InlineData("", "'basicAuth':{'username':" + Word + ",'password':" + Word + "}", "Basic d29yZDp3b3Jk")]
    [InlineData("", "'relabelings':[{'sourceLabels':['__metrics_path__','__scheme__','__scrape_interval__',"
        + "'__tmp_prometheus_job_name'],'separator':' ','targetLabel':'x'}]",
        "x='/metrics http 20ms serviceMonitor/shop/m/0'")]
    [InlineData("", "'metricRelabelings':[{'action':'Uppercase','sourceLabels':['pod'],'targetLabel':'x'}]",
        "x='PAY-0'} 1;")]
    [InlineData("", "'metricRelabelings':[{'action':'labeldrop','regex':'__name__'}]", "removed its name")]
    [InlineData("", "'metricRelabelings':[{'targetLabel':'a-b','replacement':'c'}]", "a name with characters other")]
    [InlineData("'jobLabel':'team',", "'port':'web'", "job='blue'")]
    [InlineData("'jobLabel':'absent',", "'port':'web'", OfService)]
    [InlineData("'targetLabels':['app.kubernetes.io/name'],", "'port':'web'", "app_kubernetes_io_name='pay'")]
    [InlineData("'podTargetLabels':['tier'],", "'port':'web'", "tier='gold'")]
    [InlineData("'attachMetadata':{'node':true},",
        "'relabelings':[{'sourceLabels':['__meta_kubernetes_node_label_zone'],'targetLabel':'z'}]", "z='z1'")]
    [InlineData("'scrapeProtocols':['PrometheusText0.0.4'],", "'port':'web'", "Accept: text/plain;version=0.0.4;q")]
    [InlineData("'sampleLimit':1,", "'port':'web'", "sample_limit exceeded", "a 1\nb 1")]
    [InlineData("'labelLimit':2,", "'port':'web'", "label_limit exceeded")]
    [InlineData("'labelNameLengthLimit':3,", "'port':'web'", "label_name_length_limit exceeded")]
    [InlineData("'labelValueLengthLimit':3,", "'port':'web'", "label_value_length_limit exceeded")]
    [InlineData("'bodySizeLimit':'2B',", "'port':'web'", "the response is larger than 2B")]
    [Trait("Kind", "Slow")]
    public async Task A_field_of_a_ServiceMonitor_has_its_effect(
        string ofSpec, string ofEndpoint, string effect, string page = "a 1")
    {
        var port = ofEndpoint.Contains("'port'", StringComparison.Ordinal) ? "" : "'port':'web',";
        await using var rig = await StartAsync(MonitorRig.Services, $"{ofSpec}'endpoints':[{{{port}{ofEndpoint}}}]");
        rig.Page = page;

        await rig.SeeAsync(effect);
    }

    [Theory]
    [InlineData(MonitorRig.Pods, "'targetLimit':1,'podMetricsEndpoints':[{}]", "target_limit exceeded: 2 targets")]
    [InlineData(MonitorRig.Pods, "'jobLabel':'app','podTargetLabels':['tier'],'podMetricsEndpoints':[{}]",
        "job='pay', namespace='shop', pod='pay-0', tier='gold'} 1;")]
    [InlineData(MonitorRig.Pods, "'podMetricsEndpoints':[{'targetPort':PORT}]", "container='side', endpoint='PORT'")]
    [InlineData(MonitorRig.Probes, Prober + ",'module':'tcp','targets':{'staticConfig':{'static':['x.invalid']}}",
        "/probe?module=tcp&target=x.invalid")]
    [InlineData(MonitorRig.Probes, "'prober':{'url':'127.0.0.1:PORT','path':'/p','scheme':'https'},"
        + "'targets':{'ingress':{}}", "https://127.0.0.1:PORT/p?")]
    [InlineData(MonitorRig.Probes, Prober + ",'targets':{'ingress':{'relabelingConfigs':"
        + "[{'sourceLabels':['__tmp_ingress_address'],'targetLabel':'x'}]}}", "x='pay.invalid'")]
    [InlineData(MonitorRig.Probes, Prober + ",'module':'tcp','targets':{'staticConfig':{'static':['x.invalid']}},"
        + "'params':[{'name':'a','values':['1','2']},{'name':'module','values':['dns']}]", "?a=1&a=2&module=tcp&")]
    [InlineData(MonitorRig.Configs, Listed + ",'metricsPath':'/other'", "GET /other")]
    [InlineData(MonitorRig.Configs, Listed + ",'scrapeInterval':'30ms'", "interval='30ms'")]
    [InlineData(MonitorRig.Configs, Listed + ",'enableCompression':false", "Accept-Encoding: identity")]
    [InlineData(MonitorRig.Configs, Listed + ",'relabelings':[{'action':'labelmap',"
        + "'regex':'__meta_kubernetes_scrapeconfig_(.+)'}]", "name='m', namespace='shop', site='fra'} 1;")]
    [InlineData(MonitorRig.Configs, "'httpSDConfigs':[{'url':'http://127.0.0.1:PORT/json','authorization':"
        + "{'credentials':" + Word + "}}]", "json for Bearer word")]
    public async Task A_field_of_another_kind_has_its_effect(string component, string spec, string effect)
    {
        await using var rig = await StartAsync(component, spec);

        await rig.SeeAsync(effect);
    }

    [Theory]
    [InlineData("'selector':{}", "'port':'web'", "cart-0 pay-0")]
    [InlineData("'selector':{}", "'port':'web','filterRunning':false", "cart-0 done-0 pay-0")]
    [InlineData("'selector':{}", "'portNumber':PORT", "cart-0 cart-0 pay-0 pay-0")]
    [InlineData("'selector':{}", "'portNumber':1", "")]
    [InlineData("'selector':{'matchLabels':{'app':'pay'}}", "'port':'web'", "pay-0")]
    [InlineData("'selector':{'matchExpressions':[{'key':'app','operator':'NotIn','values':['pay']}]}", "'port':'web'",
        "cart-0")]
    [InlineData("'namespaceSelector':{'matchNames':['office']}", "'port':'web'", "mail-0")]
    [InlineData("'namespaceSelector':{'any':true}", "'port':'web'", "cart-0 mail-0 pay-0")]
    public async Task A_resource_selects_its_targets(string selection, string endpoint, string pods)
    {
        await using var rig = await MonitorRig.CreateAsync(MonitorRig.Pods);
        rig.PutService("shop", "cart");
        rig.PutService("shop", "done", phase: "Succeeded");
        rig.PutService("office", "mail");
        rig.PutResource($"{selection},'podMetricsEndpoints':[{{{endpoint}}},{{'port':'none'}}]");
        rig.PutResource("'podMetricsEndpoints':[{'port':'web','relabelings':[{'targetLabel':'pod','replacement':'~'}]}"
            + "],'selector':{'matchLabels':{'app':'pay'}}", "witness");

        await rig.ApplyAsync();

        // The witness has a target in any case. When it and all jobs are there, so are the targets of these.
        await rig.UntilAsync(pods, () => rig.Status.Resources.Sum(one => one.Jobs.Count) == 3 && $"{pods} ~".Trim()
            == string.Join(' ', rig.Status.Targets.Select(one => one.Labels["pod"]).Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Dropped_series_do_not_count_for_limits_and_the_report_is_not_relabelled()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Page = "a 1\nb 1\nc{long=\"a value that is above the limit\"} 1";
        rig.PutResource("'sampleLimit':1,'labelValueLengthLimit':20,'endpoints':[{'port':'web','metricRelabelings':"
            + "[{'action':'keep','sourceLabels':['__name__'],'regex':'b'}]}]");
        await rig.ApplyAsync();

        await rig.ScrapesAsync(3);

        string[] values =
        [
            .. rig.Samples.Samples.Select(one => $"{one.Split('"')[1]} {one.Split(' ')[^2]}").Distinct()
                .Where(one => !one.Contains("duration", StringComparison.Ordinal)),
        ];
        Assert.Equal(
            [
                "b 1", "up 1", "scrape_samples_scraped 3", "scrape_samples_post_metric_relabeling 1",
                "scrape_series_added 1", "scrape_series_added 0",
            ],
            values);
        Assert.InRange(rig.Host.Metrics.Sum("weir_operator_samples_dropped_total"), 6, double.MaxValue);
    }

    [Theory]
    [InlineData("{'access_token':'issued'}", "Authorization: Bearer issued")]
    [InlineData("{'access_token':'two\\nlines'}", "oauth2: the token server sent no JSON object with an access_token")]
    public async Task A_token_of_OAuth_is_fetched_with_values_of_a_ConfigMap_and_a_Secret(string answer, string effect)
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Json = answer;
        rig.PutData("configmaps", "s", "k", "id");
        rig.PutData("secrets", "s", "k", "word");
        rig.PutResource($"'endpoints':[{{'port':'web','oauth2':{{'clientId':{{'configMap':{Word}}},"
            + $"'clientSecret':{Word},'tokenUrl':'http://127.0.0.1:PORT/json'}}}}]");
        await rig.ApplyAsync();

        await rig.SeeAsync(effect);

        await rig.SeeAsync("json for Basic aWQ6d29yZA==");
    }

    [Theory]
    [InlineData("'ca':{'configMap':" + Word + "},'serverName':'pay'}", "HTTP/2 CN=pay")]
    [InlineData("'insecureSkipVerify':true},'enableHttp2':false", "HTTP/1.1 CN=pay")]
    [InlineData("'serverName':'pay'}", "certificate is not trusted")]
    public async Task Certificates_come_from_ConfigMaps_and_Secrets(string trust, string effect)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        var request = new CertificateRequest("CN=pay", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("pay");
        request.CertificateExtensions.Add(names.Build());
        using var own = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await using var rig = await MonitorRig.CreateAsync(https: https =>
        {
            (https.ServerCertificate, https.ClientCertificateMode) = (own, ClientCertificateMode.RequireCertificate);
            https.AllowAnyClientCertificate();
        });
        rig.PutData("configmaps", "s", "k", own.ExportCertificatePem());
        rig.PutData("secrets", "s", "k", key.ExportPkcs8PrivateKeyPem());
        rig.PutResource("'endpoints':[{'port':'web','scheme':'https','tlsConfig':{"
            + $"'cert':{{'configMap':{Word}}},'keySecret':{Word},{trust}}}]");

        await rig.ApplyAsync();

        await rig.SeeAsync(effect);
    }

    private static async Task<MonitorRig> StartAsync(string component, string spec)
    {
        var rig = await MonitorRig.CreateAsync(component);
        rig.Json = "[{'targets':['127.0.0.1:PORT'],'labels':{'from':'sd'}}]";
        rig.PutData("secrets", "s", "k", "word");
        rig.PutResource(spec);
        await rig.ApplyAsync();
        return rig;
    }
}
