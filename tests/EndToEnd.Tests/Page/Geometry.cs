using Microsoft.Playwright;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Measures the layout of a screen, as the browser has drawn it.</summary>
internal static class Geometry
{
    /// <summary>Text may leave its box only where that box scrolls, or ends the text with an ellipsis.</summary>
    private const string FindFaults = """
        async () => {
          // Diagrams follow the window one frame later.
          for (const _ of [1, 2, 3]) await new Promise(requestAnimationFrame);
          const width = document.documentElement.clientWidth;
          const faults = [];
          if (document.documentElement.scrollWidth > width) faults.push('the page scrolls sideways');

          const main = document.querySelector('main').getBoundingClientRect();
          const menu = document.querySelector('aside')?.getBoundingClientRect();
          if (!menu && Math.abs(main.left - (width - main.right)) > 1) faults.push('main is not centred');
          if (menu && main.left < menu.right - 1 && main.top < menu.bottom - 1) faults.push('the menu covers main');
          if (main.width < Math.min(width, menu ? 0.7 * width : 480)) faults.push(`main has only ${main.width} px`);
          const heading = document.querySelector('h1').getBoundingClientRect();
          if (heading.top + scrollY > innerHeight / 3) faults.push('the heading is not at the top');
          const empty = document.querySelector('.logs .empty')?.getBoundingClientRect();
          if (empty?.top + scrollY > innerHeight * 0.4) faults.push('the empty state is not below the filter');

          const isCut = (text, box) => {
            const range = document.createRange();
            range.selectNode(text);
            const { left, right } = range.getBoundingClientRect();
            if (left < -500) return false; // only for screen readers
            for (; box; box = box.parentElement) {
              const style = getComputedStyle(box);
              if (style.textOverflow === 'ellipsis' || style.overflowX === 'auto') return false;
              if (style.display === 'inline' || box instanceof SVGElement) continue;
              const edges = box.getBoundingClientRect();
              if (left < edges.left - 1 || right > edges.right + 1) return true;
            }
            return false;
          };
          const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
          for (let text; (text = texts.nextNode());) {
            if (text.data.trim() && text.parentElement.checkVisibility() && isCut(text, text.parentElement))
              faults.push(`"${text.data.trim().slice(0, 60)}" leaves its box`);
          }
          return faults;
        }
        """;

    /// <summary>Nothing overflows or is cut off, and the main content has its place and its width.</summary>
    public static async Task AssertAsync(IPage page)
    {
        var faults = await page.EvaluateAsync<string[]>(FindFaults);
        Assert.True(faults.Length == 0, $"{page.Url} at {page.ViewportSize?.Width} px: {string.Join("; ", faults)}");
    }

    public static async Task AssertAtBothWidthsAsync(IPage page)
    {
        await page.SetViewportSizeAsync(390, 844);
        await AssertAsync(page);
        await page.SetViewportSizeAsync(1440, 900);
        await AssertAsync(page);
    }
}
