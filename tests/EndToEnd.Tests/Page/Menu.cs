using Microsoft.Playwright;

namespace Weir.EndToEnd.Tests.Page;

internal static class Menu
{
    /// <summary>Unfolds each group by hand, so that it stays open when its problem ends.</summary>
    public static Task UnfoldAsync(IPage page) => page.Locator("aside nav").EvaluateAsync(
        """
        async menu => {
          for (const group of menu.querySelectorAll('[aria-expanded]')) {
            do {
              group.click();
              await new Promise(rendered => setTimeout(rendered));
            } while (group.ariaExpanded === 'false');
          }
        }
        """);
}
