// The types of the functions in dom.js.

/** A child of an element. Numbers are not allowed, because `count && h(…)` would show a stray 0. */
export type Child = Node | string | false | null | undefined | readonly Child[];

type Tag<Selector> = Selector extends `${infer Name}.${string}` ? Name : Selector;

/** The element that a selector such as `button.primary` creates. */
export type ElementOf<Selector> =
    Tag<Selector> extends infer Name extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[Name] : never;

export type EventOf<E, Name extends keyof HTMLElementEventMap> = HTMLElementEventMap[Name] & { currentTarget: E };

/** The properties that `h` may set on every element. To use another property, add it here or below. */
interface Common<E> {
    ariaAutoComplete?: string;
    ariaCurrent?: boolean;
    ariaExpanded?: boolean;
    ariaLabel?: string;
    ariaPressed?: boolean;
    autocapitalize?: string;
    autocomplete?: 'off';
    className?: string;
    colour?: string;
    dataset?: Record<string, string>;
    hidden?: boolean;
    id?: string;
    onchange?: (event: EventOf<E, 'change'>) => unknown;
    onclick?: (event: EventOf<E, 'click'>) => unknown;
    oninput?: (event: EventOf<E, 'input'>) => unknown;
    onkeydown?: (event: EventOf<E, 'keydown'>) => unknown;
    onsubmit?: (event: EventOf<E, 'submit'>) => unknown;
    role?: string;
    spellcheck?: boolean;
    tabIndex?: number;
    title?: string;
}

/** The properties that `h` may set on the elements that have them. */
type OfControls =
    | 'checked'
    | 'defaultValue'
    | 'disabled'
    | 'href'
    | 'htmlFor'
    | 'indeterminate'
    | 'min'
    | 'name'
    | 'placeholder'
    | 'referrerPolicy'
    | 'required'
    | 'rows'
    | 'selected'
    | 'src'
    | 'target'
    | 'type'
    | 'value';

export type Properties<E> = Common<E> & { [Name in OfControls]?: Name extends keyof E ? E[Name] : never };

/** The elements of index.html, by id, of which the page uses more than a plain HTMLElement offers. */
interface Controls {
    client: HTMLSelectElement;
    'client-search': HTMLInputElement;
    dialog: HTMLDialogElement;
    entity: HTMLFormElement;
    field: HTMLSelectElement;
    'import-file': HTMLInputElement;
    json: HTMLTextAreaElement;
    labels: HTMLInputElement;
    login: HTMLFormElement;
    'message-filter': HTMLInputElement;
    next: HTMLButtonElement;
    'now-search': HTMLInputElement;
    'now-alarmed': HTMLInputElement;
    'now-silent': HTMLInputElement;
    previous: HTMLButtonElement;
    qos: HTMLSelectElement;
    'retained-filter': HTMLInputElement;
    'rules-search': HTMLInputElement;
    search: HTMLInputElement;
    subscribe: HTMLButtonElement;
    topic: HTMLInputElement;
}

export type ElementWithId<Id> = Id extends keyof Controls ? Controls[Id] : HTMLElement;
