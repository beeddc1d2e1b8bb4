using Microsoft.Playwright;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A busy browser handles input before the next frame. A paused clock holds that frame back.</summary>
[Needs(Need.Chromium)]
public sealed class EarlyInputTests(PageTrial trial) : IClassFixture<PageTrial>, IAsyncLifetime
{
    private IPage _page = null!;

    private ILocator Filter => _page.GetByLabel("Filter");

    private ILocator Heading => _page.GetByRole(AriaRole.Heading, new() { Level = 1 });

    public async Task InitializeAsync()
    {
        _page = await trial.Browser.OpenAsync();
        await _page.Clock.InstallAsync(new() { TimeDate = DateTime.UnixEpoch });
        await _page.Clock.PauseAtAsync(TimeProvider.System.GetUtcNow().UtcDateTime);
    }

    public Task DisposeAsync() => _page.CloseAsync();

    [Fact]
    public async Task The_filter_of_a_new_screen_keeps_its_focus_and_suggestions()
    {
        await OpenAsync("tail");
        await DrawAsync();
        await OpenAsync("logs");

        await Filter.PressSequentiallyAsync("lev");
        await DrawAsync();

        await Expect(_page.GetByLabel("Suggestions").GetByRole(AriaRole.Option)).ToHaveTextAsync(["level="]);
        await Expect(Filter).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Only_another_screen_moves_the_focus_to_its_heading()
    {
        await OpenAsync("tail");
        await Expect(Heading).Not.ToBeFocusedAsync();

        await OpenAsync("logs");

        await Expect(Heading).ToHaveTextAsync("Logs");
        await Expect(Heading).ToBeFocusedAsync();
    }

    [Fact]
    public async Task A_button_that_disappears_passes_its_focus_to_the_heading()
    {
        await OpenAsync("tail");
        await _page.EvaluateAsync("""
            async () => {
              const app = document.querySelector('script[type=module]').src;
              const { html, render } = await import(new URL('preact.js', app));
              const { Act } = await import(new URL('parts.js', app));
              const row = document.body.appendChild(document.createElement('div'));
              render(html`<${Act} run=${() => render(null, row)}>Remove this row<//>`, row);
            }
            """);
        await DrawAsync();

        await _page.GetByText("Remove this row").PressAsync("Enter");

        await Expect(Heading).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Typing_continues_after_a_search()
    {
        await OpenAsync("logs");

        await _page.Keyboard.TypeAsync("/cart\n");
        await Expect(_page.Locator("main a[href*='filter=cart']").First).ToBeVisibleAsync();
        await _page.Keyboard.TypeAsync(" lost");
        await DrawAsync();

        await Expect(Filter).ToHaveValueAsync("cart lost");
    }

    [Fact]
    public async Task A_custom_range_stays_open()
    {
        await OpenAsync("logs");

        await _page.GetByLabel("Time", new() { Exact = true }).SelectOptionAsync("other");
        await DrawAsync();

        await Expect(_page.GetByLabel("From", new() { Exact = true })).ToBeVisibleAsync();
    }

    [Fact]
    public async Task The_service_finder_gets_every_key()
    {
        await OpenAsync("tail");

        await _page.Keyboard.PressAsync("Control+k");
        await _page.Keyboard.TypeAsync("shop");
        await DrawAsync();

        await Expect(_page.GetByLabel("Service or container")).ToHaveValueAsync("shop");
    }

    private Task DrawAsync() => _page.Clock.RunForAsync(1000);

    private async Task OpenAsync(string screen)
    {
        await _page.GotoAsync($"{await trial.Node.AddressAsync()}#/{screen}");
        await Expect(Heading).ToBeAttachedAsync();
    }
}
