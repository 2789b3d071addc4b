// Ignores the second click of a double click on a button that acts. That click would repeat the action, undo it, or
// hit the button that has taken the place of the first one. Buttons that turn pages or zoom count every click.

const ACTING = 'form button:not([type=button]), button.primary, button.danger, button.once';

addEventListener(
    'click',
    (event) => {
        if (event.detail < 2 || !(event.target instanceof Element) || !event.target.closest(ACTING)) return;
        event.preventDefault();
        event.stopPropagation();
    },
    { capture: true },
);
