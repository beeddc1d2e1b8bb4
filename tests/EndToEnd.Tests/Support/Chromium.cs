using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Debian's browser, without a window.</summary>
public sealed class Chromium : IAsyncDisposable
{
    /// <summary>A busy machine draws late; what is awaited is awaited once.</summary>
    private const int PatienceMilliseconds = 60_000;

    /// <summary>The popups of the address bar cost each window two renderers, more CPU time than most tests. This flag
    /// replaces Playwright's, so it repeats the features that disturb automation or use the network.</summary>
    private const string DisableFeatures = "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,AimEnabled,"
        + "AvoidCorsURLLoaderRestartOnRedirect,AvoidUnnecessaryBeforeUnloadCheckSync,"
        + "BlockOriginHeaderModificationOnRedirect,DestroyProfileOnBrowserClose,DialMediaRouteProvider,"
        + "GlobalMediaControls,HttpsUpgrades,LensOverlay,MediaRouter,NetworkTimeServiceQuerying,OptimizationHints,"
        + "PaintHolding,ThirdPartyStoragePartitioning,Translate";

    private static readonly ConcurrentBag<(IPlaywright Driver, IBrowser Browser)> Idle = [];

    private readonly IPlaywright _driver;
    private readonly IBrowser _browser;

    private Chromium(IPlaywright driver, IBrowser browser) => (_driver, _browser) = (driver, browser);

    /// <summary>Reuses the browser of an earlier test if there is one, because a start takes seconds of CPU time.
    /// Playwright is not thread-safe, so tests that run side by side have a browser each.</summary>
    public static async Task<Chromium> StartAsync()
    {
        if (Idle.TryTake(out var idle)) return new Chromium(idle.Driver, idle.Browser);
        Assertions.SetDefaultExpectTimeout(PatienceMilliseconds);
        var driver = await Playwright.CreateAsync();
        return new Chromium(driver, await driver.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = "/usr/bin/chromium", Timeout = PatienceMilliseconds,
            Args = ["--no-sandbox", DisableFeatures, "--no-proxy-server", "--host-resolver-rules=MAP *.test 127.0.0.1"],
        }));
    }

    /// <summary>After the last test.</summary>
    public static async Task StopAllAsync()
    {
        while (Idle.TryTake(out var idle))
        {
            await idle.Browser.DisposeAsync();
            idle.Driver.Dispose();
        }
    }

    /// <summary>A page that shares nothing with others.</summary>
    public async Task<IPage> OpenAsync(bool isPhone = false)
    {
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            AcceptDownloads = true, IsMobile = isPhone, HasTouch = isPhone, IgnoreHTTPSErrors = true,
            ViewportSize = isPhone ? new() { Width = 390, Height = 844 } : null,
        });
        var page = await context.NewPageAsync();
        page.SetDefaultTimeout(PatienceMilliseconds);
        return page;
    }

    /// <summary>Closes the pages, with their cookies and storage, and keeps the browser for the next test.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var context in _browser.Contexts.ToList()) await context.CloseAsync();
        if (_browser.IsConnected) Idle.Add((_driver, _browser));
        else _driver.Dispose();
    }
}
