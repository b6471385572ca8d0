// pasted.text is a receipt or certificate from the search dialog. The page that verifies
// receipts opens with it and clears it. It has its own file, so that the dialog does not load that page.
export const pasted = { text: '' }
